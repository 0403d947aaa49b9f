using System.Net.Http.Json;
using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Bench.Distance;
using Mesh.Bench.Peer;
using Mesh.Bench.Running;
using Mesh.Bench.Split;
using Mesh.Ensemble.TokenLoop;

namespace Mesh.Bench.Mix;

/// <summary>The paced table's cell k2-60ms with real machines: SmolLM2 on one core, and SmolLM2 with an adapter on another.</summary>
internal sealed class TwoMachines(DistantHome home, Voters voters)
{
    private const int RoundTrip = 60, AnswersPerRound = 3, AloneTokens = 64;
    private static readonly string[] Names = ["plain", "adapted"];

    private readonly List<TimedAnswer> _mixed = [];
    private readonly List<TimedAnswer>[] _alone = [[], []];

    public static async Task RunAsync(int rounds)
    {
        if (Environment.ProcessorCount < Names.Length)
            throw new BenchException("The two machines need a core each.");
        var (voters, catalogue) = (Voters.SmolLM2().Take(Names.Length), Path.Combine(Path.GetTempPath(), $"{Guid.NewGuid():N}.json"));
        var adapters = voters.All[1].Spec.Adapters.Select(adapter => new { path = adapter.Path });
        await File.WriteAllTextAsync(catalogue, JsonSerializer.Serialize(new { experts = new[] { new { name = Names[1], path = Models.Larger, adapters } } }));
        try
        {
            await using var home = new DistantHome();
            foreach (var (core, models) in new[] { Models.Larger, catalogue }.Index())
                await home.JoinAsync(Names[core], models, [.. SplitMesh.OnCore(core), "env", "Mesh__Inference__Threads=1"]);
            await Task.Delay(Server.Settling);
            home.SetRoundTrip(TimeSpan.FromMilliseconds(RoundTrip));
            var machines = new TwoMachines(home, voters);
            await machines.MeasureAsync(rounds * AnswersPerRound);
            await machines.PrintAsync();
        }
        finally
        {
            File.Delete(catalogue);
        }
    }

    /// <summary>In turns, so that a drift of the computer's speed falls on all three.</summary>
    private async Task MeasureAsync(int answers)
    {
        await AskAsync(answers, Names);
        for (var number = 0; number < answers; number++)
        {
            _alone[0].Add(await AskAsync(number, Names[0]));
            _mixed.Add(await AskAsync(number, Names));
            _alone[1].Add(await AskAsync(number, Names[1]));
        }
    }

    private async Task PrintAsync()
    {
        await voters.RecordAlongAsync(_mixed);
        var (guesses, mixed, alone) = (new Guesses(voters, _mixed), TimedAnswer.RateOf(_mixed), Array.ConvertAll(_alone, TimedAnswer.RateOf));
        var limit = guesses.Limit([.. alone.Select(rate => new Place(RoundTrip, 1000 / rate))]);
        Console.WriteLine($"| two machines at {RoundTrip} ms | result |\n| --- | ---: |");
        foreach (var (name, rate) in Names.Zip(alone))
            Console.WriteLine($"| {name} alone, tokens/s | {rate:0.0} |\n| {name} alone, ms a decode | {1000 / rate:0.0} |");
        Console.WriteLine($"| mix, tokens | {_mixed.Sum(answer => answer.Counted)} |\n| mix, tokens/s | {mixed:0.0} |");
        Console.WriteLine($"| share of the slower model's speed | {mixed / alone.Min():0.00} |");
        Console.WriteLine($"| share of the faster model's speed | {mixed / alone.Max():0.00} |");
        Console.WriteLine($"| agreement | {guesses.Agreement:0.00} |\n| limit, tokens/s | {limit:0.0} |\n| share of the limit | {mixed / limit:0.00} |");
        Target.AtLeast("a mix of two machines, share of the slower model's speed", 0.65, mixed / alone.Min());
        Target.Print();
    }

    /// <exception cref="BenchException">The agreement would not be that of this answer.</exception>
    private async Task<TimedAnswer> AskAsync(int number, params string[] experts)
    {
        var (request, tokens, times) = (voters.Request(number), new List<TokenEvent>(), new List<TimeSpan>());
        using var message = new HttpRequestMessage(HttpMethod.Post, "/v1/chat/completions") { Content = JsonContent.Create(BodyOf(number, experts)) };
        using var response = await home.Client.SendAsync(message, HttpCompletionOption.ResponseHeadersRead);
        using var lines = new StreamReader(await response.EnsureSuccessStatusCode().Content.ReadAsStreamAsync());
        while (await lines.ReadLineAsync() is { } line)
        {
            if (!line.StartsWith("data: {", StringComparison.Ordinal))
                continue;
            var (now, chunk) = (Pacer.Now, JsonNode.Parse(line["data:".Length..])!);
            if (chunk["error"] is { } error)
                throw new BenchException($"The answer broke off: {error["message"]}");
            if ((int?)chunk["usage"]?["prompt_tokens"] is { } read && read != request.Prompt.Length)
                throw new BenchException($"The mesh read {read} tokens of a prompt that has {request.Prompt.Length}.");
            foreach (var token in chunk["mesh"]?["tokens"]?.AsArray() ?? [])
            {
                tokens.Add(new((int)token!["id"]!, LogProbability: 0, FinishReason.None));
                times.Add(now);
                if (token["votes"]!.AsArray().Count != experts.Length)
                    throw new BenchException($"Not all of {string.Join(" and ", experts)} were asked for a token.");
            }
        }
        var answer = new TimedAnswer(request, [.. tokens], [.. times]);
        Progress.Say($"{string.Join(" and ", experts)}: {answer.Counted} tokens, {TimedAnswer.RateOf([answer]):0.0} tokens/s");
        return answer;
    }

    /// <summary>A lone model gets no drafts, so that its speed tells the time of a decode. An adapter alone would end after a few words.</summary>
    private object BodyOf(int number, string[] experts) => new
    {
        model = experts is [var lone] ? lone : "mesh",
        mesh = experts is [_] ? new { trace = true, speculation = 0 } : (object)new { trace = true, experts },
        ignore_eos = experts is [_],
        max_tokens = experts is [_] ? AloneTokens : Voters.AnswerTokens,
        messages = new[] { new { role = "user", content = voters.Question(number) } },
        seed = voters.Request(number).Sampling.Seed,
        temperature = Voters.Temperature,
        top_k = 0,
        top_p = 1,
        min_p = 0,
        stream = true,
        stream_options = new { include_usage = true },
    };
}
