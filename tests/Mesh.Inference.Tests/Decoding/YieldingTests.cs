using Mesh.Contracts.Steps;
using Mesh.Testing;
using Mesh.Testing.Models;

namespace Mesh.Inference.Tests.Decoding;

/// <summary>The clock stands still, so a person's grace lasts until the test ends it.</summary>
public sealed class YieldingTests
{
    private static readonly CacheScope Person = new(1, 0), Line = new(3, 0, CacheKind.Batch);

    private readonly TestClock _clock = new();

    [SkippableTheory, InlineData("qwen3", false), InlineData("qwen3", true), InlineData("gemma3", false), InlineData("qwen35", false)]
    [Trait("Suite", "Full")]
    public async Task A_line_rests_while_a_person_uses_any_model_and_then_goes_on_unharmed(string family, bool isOtherModel)
    {
        var (path, options) = (TodayModels.Path(family), new InferenceOptions { Threads = 1, Time = _clock });
        using var fresh = new FreshReader(path);
        await using var expert = await Session.LoadAsync(path, options);
        await using var other = await Session.LoadAsync(path, options with { });
        var (text, question) = (fresh.Message(new(1), 3000), fresh.Message(new(2), 30));
        var (step, reply, read) = (new StepRequest(), new StepReply(), 0);
        var asked = new TaskCompletionSource<Task<StepReply>>(TaskCreationOptions.RunContinuationsAsynchronously);
        step.Reset(SessionId.New(), 1, 0);
        step.Append(text);
        step.Scope = Line;
        step.OnProgress = report =>
        {
            if ((read = report.Processed) >= 500 && !asked.Task.IsCompleted)
                asked.SetResult(new Session(isOtherModel ? other : expert) { Scope = Person }.StepAsync(0, question));
        };
        var line = expert.StepAsync(step, reply, default).AsTask();

        Session.AssertNear(fresh.LastRows(question)[0], (await await asked.Task).Distributions[0]);
        Assert.Equal(read + question.Length, expert.DecodedTokens + other.DecodedTokens);
        Assert.False(line.IsCompleted);
        _clock.Advance(Precedence.Grace);
        await line.WaitAsync(TimeSpan.FromMinutes(1));
        Session.AssertNear(fresh.LastRows(text)[0], reply.Distributions[0]);
    }

    [Fact]
    public async Task Lines_that_come_together_read_their_instruction_once()
    {
        await using var expert = await Session.LoadAsync(Checkout.Model("generalist"), new() { Threads = 1, Time = _clock });
        await new Session(expert) { Scope = Person }.StepAsync(0, [7]);
        int[] instruction = [.. Enumerable.Range(10, 100)];
        var lines = Enumerable.Range(0, 8).Select(row => new Session(expert) { Scope = Line }.StepAsync(0, [.. instruction, 200 + row, 9])).ToArray();
        _clock.Advance(Precedence.Grace);
        Assert.All(await Task.WhenAll(lines), reply => Assert.Equal(StepStatus.Ok, reply.Status));
        Assert.Equal(1 + 100 + (8 * 2), expert.DecodedTokens);
    }

    [Fact]
    public async Task A_person_takes_the_sequence_of_a_line()
    {
        await using var expert = await Session.LoadAsync(Checkout.Model("generalist"), new() { Threads = 1, MaxSequences = 2, Time = _clock });
        Session[] lines = [new(expert) { Scope = Line }, new(expert) { Scope = Line }];
        await lines[0].StepAsync(0, [7, 8, 9]);
        await lines[1].StepAsync(0, [10]);
        Assert.Equal(StepStatus.Ok, (await new Session(expert) { Scope = Person }.StepAsync(0, [11])).Status);
        _clock.Advance(Precedence.Grace);
        Assert.Equal((StepStatus.Ok, StepStatus.NeedFrom), ((await lines[0].StepAsync(3, [5])).Status, (await lines[1].StepAsync(1, [5])).Status));
    }

    [Fact]
    public async Task A_line_that_rests_for_long_goes_back_to_its_router()
    {
        await using var expert = await Session.LoadAsync(Checkout.Model("generalist"), new() { Threads = 1, Time = _clock });
        var person = new Session(expert) { Scope = Person };
        await person.StepAsync(0, [7]);
        var line = new Session(expert) { Scope = Line }.StepAsync(0, [8]);
        for (var position = 1; !line.IsCompleted; position++)
        {
            _clock.Advance(Precedence.Grace / 2);
            await person.StepAsync(1, [position % 100]);
        }
        Assert.Equal(StepStatus.Busy, (await line).Status);
    }
}
