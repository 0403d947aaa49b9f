using System.Buffers;
using Mesh.Contracts.Steps;
using Mesh.Fieldprint.Audits;
using Mesh.Fieldprint.Records;

namespace Mesh.Fieldprint.Tests.Audits;

public sealed class SessionReplayTests
{
    /// <summary>Drafts that are rejected, windows that slide, caches that are lost, at either side: each answer is compared in its own context or not at all.</summary>
    [Fact]
    public async Task Whatever_a_session_was_like_an_equal_model_says_the_same()
    {
        var compared = 0;
        for (var seed = 0; seed < 60; seed++)
        {
            var (steps, used) = await RouterAsync(seed);
            var comparisons = await CompareAsync(steps, new HashModel(seed, forgets: 0.1));
            Assert.All(comparisons, c => Assert.True(c is { Divergence: < 1e-3, Worst: < 0.1, First: 0, Score: null or < 1e-6 }, $"seed {seed}: {c}"));
            Assert.InRange(comparisons.Count(c => c.Score is null), used, int.MaxValue);
            compared += comparisons.Count;
        }
        Assert.InRange(compared, 5_000, int.MaxValue);
    }

    [Fact]
    public async Task A_session_is_read_as_a_prompt()
    {
        var model = new HashModel();
        var steps = await TextSession.RecordAsync(model, Enumerable.Range(0, 1000).ToArray(), prompt: 900, perStep: 1);
        model.Steps.Clear();
        Assert.Equal(101 + 999, (await CompareAsync(steps, model)).Count);
        // The prompt up to its last token, then as many tokens as a reply can answer for.
        Assert.Equal([256, 256, 256, 132, 17, 17, 17, 17, 17, 15], model.Steps);
        Assert.Equal(0, model.Sessions);
    }

    [Fact]
    public async Task Nothing_is_asked_while_the_caller_pauses_and_nothing_after_it_stops()
    {
        var model = new HashModel();
        var replay = SessionReplay.Read(await TextSession.RecordAsync(model, Enumerable.Range(0, 100).ToArray(), prompt: 17, perStep: 17));
        model.Steps.Clear();
        await foreach (var _ in new ReplayReader(model).CompareAsync(replay))
            break;
        Assert.Equal((1, 0), (model.Steps.Count, model.Sessions));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
        {
            await foreach (var _ in new ReplayReader(model).CompareAsync(replay, new(canceled: true)))
                Assert.Fail("It was cancelled before it began.");
        });
    }

    [Fact]
    public async Task A_model_that_forgets_whatever_it_reads_ends_the_audit_and_accuses_nobody()
    {
        var steps = await TextSession.RecordAsync(new HashModel(), Enumerable.Range(0, 400).ToArray(), prompt: 17, perStep: 17);
        var fault = await Assert.ThrowsAsync<ReplayException>(() => CompareAsync(steps, new HashModel(forgets: 1)));
        Assert.Equal(StepStatus.NeedFrom, fault.Status);
    }

    [Fact]
    public async Task What_cannot_be_replayed_is_refused_with_the_step_and_the_reason()
    {
        var steps = (await TextSession.RecordAsync(new HashModel(), Enumerable.Range(0, 40).ToArray(), prompt: 20, perStep: 10)).ToArray();
        var other = (await TextSession.RecordAsync(new HashModel(), Enumerable.Range(0, 40).ToArray(), prompt: 20, perStep: 10)).ToArray();
        AssertFault("Step 2 of 2 cannot be replayed: it begins at position 30, and only 20 tokens are known.", steps[0], steps[2]);
        AssertFault("Step 2 of 2 cannot be replayed: it belongs to another session.", steps[0], other[1]);
        AssertFault("Step 1 of 1 cannot be replayed: The message ends inside the number of continuation tokens.", steps[0] with { Reply = steps[0].Reply[..^1] });
        AssertFault("Step 1 of 1 cannot be replayed: The message ends inside a token id.", steps[0] with { Request = steps[0].Request[..^1] });
        AssertFault("Step 1 of 1 cannot be replayed: it has trailing bytes.", steps[0] with { Request = new([.. steps[0].Request.Span, 0]) });
        const int TooMany = SessionReplay.MostSteps + 1;
        AssertFault($"The session has {TooMany} steps; at most {TooMany - 1} are read.", [.. Enumerable.Repeat(steps[0], TooMany)]);
        Assert.Empty(SessionReplay.Read([]).Segments);

        static void AssertFault(string message, params Exchange[] steps) => Assert.Equal(message, Assert.Throws<InvalidDataException>(() => SessionReplay.Read(steps)).Message);
    }

    /// <summary>A router dropped it, so it can neither hide a lie nor spoil the audit of the others.</summary>
    [Fact]
    public async Task A_reply_that_does_not_fit_its_request_is_passed_over()
    {
        var steps = await TextSession.RecordAsync(new HashModel(), Enumerable.Range(0, 40).ToArray(), prompt: 20, perStep: 10);
        var unfit = steps[0] with { Reply = steps[1].Reply };
        Assert.Equal(SessionReplay.Read(steps).Distributions, SessionReplay.Read([unfit, .. steps]).Distributions);
    }

    private static async Task<List<PrintComparison>> CompareAsync(IReadOnlyList<Exchange> steps, HashModel equal)
    {
        var comparisons = new List<PrintComparison>();
        await foreach (var step in new ReplayReader(equal).CompareAsync(SessionReplay.Read(steps)))
            comparisons.AddRange(step);
        return comparisons;
    }

    /// <summary>A session as a token loop would have it, with everything that can happen to one.</summary>
    /// <returns>The steps, and how many distributions a token was drawn from.</returns>
    private static async Task<(IReadOnlyList<Exchange> Steps, int Used)> RouterAsync(int seed)
    {
        var (random, expert, session, used) = (new Random(seed), new SessionRecorder(new HashModel(seed, forgets: 0.05)), SessionId.New(), 0);
        var (request, reply, held, text) = (new StepRequest(), new StepReply(), 0, new List<int>());
        text.AddRange(Enumerable.Range(0, random.Next(5, 60)).Select(_ => random.Next(HashModel.Vocabulary)));
        for (var round = 0; round < 40; round++)
        {
            request.Reset(session, request.Turn + 1, Math.Min(held, text.Count - 1));
            request.Append(text.ToArray().AsSpan(request.Position));
            request.Drafts = random.Next(0, 6);
            for (var i = 0; i < request.Drafts; i++)
                request.Append(random.Next(HashModel.Vocabulary));
            request.Scores = random.Next(0, request.TokenCount + 1);
            await expert.StepAsync(request, reply, CancellationToken.None);
            if (reply.Status == StepStatus.NeedFrom)
            {
                held = reply.NeedFrom;
                continue;
            }
            // Some drafts stay, and one token is drawn after them.
            var stay = random.Next(0, request.Drafts + 1);
            used += stay + 1;
            text.AddRange(request.Tokens[^request.Drafts..][..stay]);
            held = text.Count;
            text.Add(random.Next(HashModel.Vocabulary));
            if (text.Count <= 100)
                continue;
            text.RemoveRange(4, text.Count - 54);
            held = 4;
        }
        return (expert.Steps, used);
    }
}
