using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Mesh.Testing.Servers;
using Router.Api.Tests.Servers;

namespace Router.Api.Tests.Consensus;

/// <summary>A router whose catalogue has the consensus "panel" of the scripted models a, b and c. The model "big" is no member.</summary>
public abstract class PanelTest : ServerTest
{
    protected const string Content = "choices.0.message.content";

    protected string CataloguePath => Path.Combine(Data.Path, "catalog.json");

    /// <summary>By model. One without a script never answers.</summary>
    protected ConcurrentDictionary<string, Func<StandInCall, Task>> Scripts { get; } = [];

    protected static string Report(JsonNode[] answer, string path) => At(answer, $"mesh.consensus.{path}");

    protected static string OfMembers(JsonNode[] answer, string field) => string.Join(' ', answer[0]["mesh"]!["consensus"]!["members"]!.AsArray().Select(one => one![field]));

    protected static Task FailAsync(StandInCall call) => call.ErrorAsync(500, "It broke.");

    /// <param name="fields">More fields of the ensemble.</param>
    protected async Task StartAsync(string fields = "", string[]? members = null)
    {
        First.Models = [.. members ??= ["a", "b", "c"], "big"];
        First.Routes[Chat] = First.Routes["/v1/completions"] = call => Scripts.GetValueOrDefault($"{call.Body["model"]}")?.Invoke(call) ?? call.StallAsync();
        await File.WriteAllTextAsync(CataloguePath, $$"""
            { "experts": [ { "path": "server:{{First.Url}}" } ], // a comment
              "ensembles": [ { "name": "panel", "experts": ["{{string.Join("\", \"", members)}}"], "consensus": true, {{fields}} } ] }
            """);
        await RestartAsync(CataloguePath);
    }

    /// <param name="answers">Of a, b, c and big.</param>
    protected void Say(params string?[] answers)
    {
        foreach (var (model, answer) in First.Models.Zip(answers))
            Scripts[model] = call => answer is null ? call.StallAsync() : call.AnswerAsync(answer);
    }

    protected Task<JsonNode[]> VoteAsync(string fields = Question) => AskAsync(Chat, fields, "panel");
}
