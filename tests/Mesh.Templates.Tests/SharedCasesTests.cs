using System.Text.Json.Nodes;
using Mesh.Templates.Refusals;
using Mesh.Testing;
using Mesh.Testing.Models;

namespace Mesh.Templates.Tests;

/// <summary>Conversations with real templates; skipped where they are absent.</summary>
public sealed class SharedCasesTests
{
    private const string Name = "families/cases.jsonl";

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
        TestData.Need(Name);
        var item = JsonNode.Parse(Lines()[index])!;
        var source = SharedTemplates.Read($"{item["template"]}");
        var template = ChatTemplate.Parse(source, (string?)item["bos_token"] ?? "", (string?)item["eos_token"] ?? "");
        var now = item["now"] is { } moment ? DateTimeOffset.Parse((string)moment!, null, System.Globalization.DateTimeStyles.AssumeUniversal) : DateTimeOffset.UnixEpoch;
        if (item["error"] is { } error)
            Assert.Contains((string)error!, Assert.Throws<ConversationRefusedException>(() => template.Render(item["request"]!.AsObject(), now)).Message);
        else
            Assert.True((string)item["expected"]! == template.Render(item["request"]!.AsObject(), now), name + "\n" + template.Render(item["request"]!.AsObject(), now));
    }

    private static string[] Lines() => TestData.Missing(Name) is null ? File.ReadAllLines(TestData.PathOf(Name)) : [];
}
