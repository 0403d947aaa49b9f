using System.IO.Compression;
using System.Text.Json.Nodes;
using Mesh.Inference.Tokenizer;
using Mesh.Testing;

namespace Mesh.Ensemble.Tests.Replay;

/// <summary>One request. Its text is the prompt and then the answer, which ends with <see cref="RecordedSessions.End"/>.</summary>
internal sealed record RecordedCall(int[] Text, int PromptLength);

/// <summary>Real models' sessions with tools, in the tokens and the chat format of Llama 3.1.</summary>
internal static class RecordedSessions
{
    public const int Vocabulary = 128_256, End = 128_009;

    private static readonly Lazy<ILookup<string, RecordedCall[]>> Sets = new(Load);

    /// <summary>The drafts' constants were chosen on the first, third, fifth session and so on. These are the others.</summary>
    public static RecordedCall[][] KeptBack(string set) => [.. Sets.Value[set].Where((_, index) => index % 2 == 1)];

    private static ILookup<string, RecordedCall[]> Load()
    {
        var path = TestData.Need("cases/recorded-sessions.jsonl.gz");
        using var tokenizer = ModelTokenizer.Load(TestData.Family("llama3.1"));
        using var file = new StreamReader(new GZipStream(File.OpenRead(path), CompressionMode.Decompress));
        return file.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonNode.Parse(line)!)
            .ToLookup(session => (string)session["set"]!, session => CallsOf(session["messages"]!.AsArray(), tokenizer));
    }

    private static RecordedCall[] CallsOf(JsonArray messages, ModelTokenizer tokenizer)
    {
        var (text, calls) = (new List<int>(), new List<RecordedCall>());
        foreach (var message in messages)
        {
            var role = (string)message!["role"]!;
            text.AddRange(tokenizer.Encode($"<|start_header_id|>{role}<|end_header_id|>\n\n", parseSpecial: true));
            var prompt = text.Count;
            var tools = message["tool_calls"]?.AsArray().Select(call => call!["function"]!)
                .Select(function => $$"""{"name": "{{function["name"]}}", "parameters": {{function["arguments"]}}}""");
            text.AddRange([.. tokenizer.Encode((string?)message["content"] + string.Concat(tools ?? [])), End]);
            if (role == "assistant")
                calls.Add(new([.. text], prompt));
        }
        return [.. calls];
    }
}
