using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Testing;
using Router.Api.Tests.Protocols.Thoughts;

namespace Router.Api.Tests.Racing;

/// <summary>
/// A router with the reasoning model "alpha", whose replicas are the <see cref="Thinkers"/>: a worker's, and those of three machines.
/// The worker's is by far the fastest, so it gets the first sample.
/// </summary>
public abstract class ThinkersTest(ThinkingModel model) : IClassFixture<ThinkingModel>, IAsyncLifetime
{
    protected const string Race = """ "mesh": {"race": 4} """;

    internal RouterHost Router { get; private set; } = null!;

    internal Thinker[] Thinkers { get; } = [new("alpha"), new("m1"), new("m2"), new("m3")];

    protected TemporaryFolder Data { get; } = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Router.DisposeAsync();
        Data.Dispose();
    }

    protected static string At(IEnumerable<JsonNode> events, string path) => Servers.ServerTest.At(events, path);

    /// <summary>The report's samples as "replica status", sorted, with a star on the chosen one.</summary>
    protected static string SamplesOf(JsonNode[] answer) => string.Join(", ", answer.Select(one => one["mesh"]?["race"]).First(race => race is not null)!["samples"]!
        .AsArray().Select(one => $"{one!["replicas"]![0]} {one["status"]}{((bool)one["chosen"]! ? "*" : "")}").Order(StringComparer.Ordinal));

    /// <param name="entry">More fields of alpha's entry in the catalogue.</param>
    /// <param name="own">So many of the machines are trusted.</param>
    protected async Task StartAsync(string entry = "", int own = 3, params string[] settings)
    {
        var card = model.Experts["alpha"].Card;
        var workers = new ScriptedWorkers { ModelPath = card.ModelPath, Fingerprint = card.TokenizerFingerprint };
        foreach (var thinker in Thinkers)
            workers.Add(new(thinker.Expert, card, thinker) { Digest = new('a', 64) });
        workers.Join([.. Thinkers[1..].Select((one, i) => new JoinedReplica(one.Expert.Value, "alpha", IsOwn: i < own))]);
        var file = Data.Write("experts.json", $$"""{ "experts": [{ "name": "alpha", "path": {{JsonSerializer.Serialize(card.ModelPath)}}, {{entry}} }] }""");
        // A draft would carry a script past the token at which it stalls.
        Router = await RouterHost.StartToysAsync(workers, null,
        [
            $"--Mesh:Models={file}", $"--Mesh:Data={Data.Path}", "--Mesh:OwnWorkers=true", "--Mesh:UntrustedReplicas=true",
            "--Mesh:Ensemble:Speculation=0", .. settings,
        ]);
    }

    /// <summary>Lets the thinker write only when so many have a session, so that none is too late for the race.</summary>
    internal void WaitFor(int sessions, params Thinker[] thinkers)
    {
        foreach (var thinker in thinkers)
        {
            var (before, earlier) = (thinker.Before, Thinkers.Sum(one => one.Asked));
            thinker.Before = async (n, stop) =>
            {
                if (n == 0)
                    await Signals.UntilAsync(() => Thinkers.Sum(one => one.Asked) >= earlier + sessions).WaitAsync(stop);
                await (before?.Invoke(n, stop) ?? Task.CompletedTask);
            };
        }
    }

    protected static string BodyOf(string fields, string name = "alpha", string question = "Hi") =>
        $$"""{"model": "{{name}}", "messages": [{"role": "user", "content": "{{question}}"}], {{fields}} }""";

    protected async Task<JsonNode[]> AskAsync(string fields = Race, string name = "alpha", string question = "Hi")
    {
        using var response = await Router.PostAsync("/v1/chat/completions", BodyOf(fields, name, question));
        var body = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, body);
        return Servers.ServerTest.EventsOf(body);
    }
}
