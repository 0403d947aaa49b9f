using Mesh.Bench.Distance;
using Mesh.Bench.Hosting;
using Mesh.Bench.Mix.Replay;
using Mesh.Bench.Running;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.TokenLoop;

namespace Mesh.Bench.Mix;

/// <summary>One row of the table: a mix whose experts are paced, each behind a link of its own.</summary>
internal sealed class Cell(string name, Voters voters, Place[] places)
{
    /// <summary>An answer of this length comes first and is not counted, so that the router knows its experts' pace.</summary>
    private const int WarmUpTokens = 24;

    private readonly List<SlowLink> _links = [];
    private List<GenerationRequest> _requests = [];
    private List<TimedAnswer> _answers = [];
    private long _bytes;

    public string Name => name;

    public Place[] Places => places;

    /// <summary>Some of its tokens were drawn from distributions that are not those of their text.</summary>
    public bool HasLeftRecording => Recorded.Sum(answer => answer.Counted) < _answers.Sum(answer => answer.Counted);

    private ExpertId[] Ids => [.. voters.All.Select(model => ExpertId.Parse($"{name}-{model.Id}"))];

    private TimedAnswer[] Recorded => [.. _answers.Select(voters.RecordedPart)];

    public async Task PrepareAsync(RouterMesh mesh, PacedLoader loader, int tokens)
    {
        _requests = await voters.RecordAsync(tokens);
        foreach (var (id, model, place) in Ids.Zip(voters.All, places))
        {
            loader.Experts[id] = new(model, TimeSpan.FromMilliseconds(place.DecodeMilliseconds), voters.EndTokens);
            // The worker wants a file that exists.
            _links.Add(await mesh.AddDistantAsync(new() { Id = id, ModelPath = Models.Arithmetic }));
            _links[^1].RoundTrip = TimeSpan.FromMilliseconds(place.RoundTripMilliseconds);
        }
    }

    public async Task MeasureAsync(RouterMesh mesh)
    {
        var loop = mesh.Loop(new() { K = places.Length }, Ids);
        await TimedAnswer.OfAsync(loop, _requests[0] with { MaxTokens = Math.Min(WarmUpTokens, _requests[0].MaxTokens) });
        var before = await BytesAsync();
        _answers = [];
        foreach (var request in _requests)
            _answers.Add(await TimedAnswer.OfAsync(loop, request));
        _bytes = await BytesAsync() - before;
        Progress.Say($"{name}: {TimedAnswer.RateOf(_answers):0.0} tokens/s");
    }

    /// <summary>A voter of little weight is left out when it is late, so a paced run can draw another text than the recorded one.</summary>
    public async Task RecordRestAsync()
    {
        foreach (var answer in _answers)
            await voters.RecordRestAsync(answer);
    }

    /// <summary>Speeds and agreement are those of the recorded tokens. Bytes are for each expert and token, with those of the prompts.</summary>
    public (int Tokens, double Rate, double Bytes, double Agreement, double Limit) Result()
    {
        var (answers, all) = (Recorded, _answers.Sum(answer => answer.Tokens.Length));
        var guesses = new Guesses(voters, answers);
        return (answers.Sum(answer => answer.Counted), TimedAnswer.RateOf(answers), (double)_bytes / all / places.Length, guesses.Agreement,
            guesses.Limit(places));
    }

    /// <summary>Replies that nobody wants any more are still on their way for a round trip.</summary>
    private async Task<long> BytesAsync()
    {
        await Task.Delay(TimeSpan.FromMilliseconds(places.Max(place => place.RoundTripMilliseconds + place.DecodeMilliseconds)));
        return _links.Sum(link => link.Bytes);
    }
}
