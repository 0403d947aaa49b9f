using System.Text.Json.Nodes;
using Mesh.Templates.Refusals;

namespace Mesh.Templates.Tests;

/// <summary>Conversations with real templates beside the checkout; skipped where they are absent.</summary>
public sealed class SharedCasesTests
{
    internal static readonly string? Folder = Find();

    public static TheoryData<int, string> Cases
    {
        get
        {
            var data = new TheoryData<int, string>();
            foreach (var (line, index) in Lines().Select((line, index) => (JsonNode.Parse(line)!, index)))
                data.Add(index, $"{line["template"]} {line["case"]}");
            if (data.Count == 0)
                data.Add(-1, "none");
            return data;
        }
    }

    [SkippableTheory, MemberData(nameof(Cases))]
    public void A_conversation_makes_the_prompt_that_the_model_was_trained_on(int index, string name)
    {
        Skip.If(index < 0, "There are no shared cases.");
        var item = JsonNode.Parse(Lines()[index])!;
        var source = File.ReadAllText(Path.Combine(Folder!, "templates", $"{item["template"]}.jinja"));
        var template = ChatTemplate.Parse(source, (string?)item["bos_token"] ?? "", (string?)item["eos_token"] ?? "");
        var now = item["now"] is { } moment ? DateTimeOffset.Parse((string)moment!, null, System.Globalization.DateTimeStyles.AssumeUniversal) : DateTimeOffset.UnixEpoch;
        if (item["error"] is { } error)
            Assert.Contains((string)error!, Assert.Throws<ConversationRefusedException>(() => template.Render(item["request"]!.AsObject(), now)).Message);
        else
            Assert.True((string)item["expected"]! == template.Render(item["request"]!.AsObject(), now), name + "\n" + template.Render(item["request"]!.AsObject(), now));
    }

    private static string[] Lines() => Folder is null ? [] : File.ReadAllLines(Path.Combine(Folder, "cases.jsonl"));

    private static string? Find()
    {
        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
            if (File.Exists(Path.Combine(folder.FullName, "Mesh.sln")))
                return Path.Combine(folder.FullName, "..", "shared", "families") is var shared && Directory.Exists(shared) ? shared : null;
        return null;
    }
}
