using System.Runtime.InteropServices;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.Gating;
using Mesh.Ensemble.Routing;
using Mesh.Features.Learning.Storage;
using Mesh.Pools;
using Mesh.Pools.Questions;
using Mesh.Templates;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Router.Api.Tests.Serving;

/// <summary>A gate whose reader is alpha: a question with a digit is beta's, any other gamma's. It does not know delta.</summary>
public sealed class GateReaderTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly List<int[]> _read = [];

    [Fact]
    public async Task The_last_question_chooses_who_answers()
    {
        await using var router = await StartAsync();
        Assert.Equal(["beta"], await SelectAsync(router, new { messages = new[] { Turn("system", "Be kind."), Turn("user", "What is 17 + 25?") } }));
        Assert.Equal(QuestionPrompt.Encode(ScriptedWorkers.Tokenizer, "What is 17 + 25?"), Assert.Single(_read));
        Assert.Equal(["beta"], await SelectAsync(router, new { text = "17 + 25 =" }));
        var messages = new[] { Turn("user", "What is 17 + 25?"), Turn("assistant", "42"), Turn("user", "Who are you?") };
        await router.AskAsync("/v1/chat/completions", new { model = "mesh", messages, max_tokens = 20 });
        Assert.Equal([false, true, true, false], router.Experts.Toys.Select(toy => toy.Steps > 0));
        Assert.Equal("alpha", (await router.Client.GetFromJsonAsync<JsonElement>("/mesh/status")).GetProperty("gate_reader").GetString());
    }

    [Fact]
    public async Task Nothing_is_read_where_the_gate_has_no_say()
    {
        await using var router = await StartAsync();
        var messages = new[] { Turn("user", "What is 17 + 25?") };
        await router.AskAsync("/v1/chat/completions", new { model = "gamma", messages, max_tokens = 1 });
        await router.AskAsync("/v1/chat/completions", new { model = "mesh", messages, max_tokens = 1, mesh = new { gate = "evidence" } });
        await router.AskAsync("/v1/completions", new { model = "mesh", prompt = "17 + 25", max_tokens = 0, echo = true, logprobs = 0 });
        Assert.Empty(_read);
    }

    [Fact]
    public async Task An_answer_goes_on_with_everybody_when_the_reader_fails_is_slow_is_another_model_or_is_away()
    {
        await using var router = await StartAsync("--Mesh:Router:QuestionTimeout=00:00:00.01");
        var question = new { text = "17 + 25 =" };
        router.Experts.OnRead = (reader, _, _) => throw new ExpertUnreachableException(reader, "Its worker is gone.");
        Assert.Equal(4, (await SelectAsync(router, question)).Length);
        router.Experts.OnRead = (_, _, stop) => new TaskCompletionSource<float[]>().Task.WaitAsync(stop);
        Assert.Equal(4, (await SelectAsync(router, question)).Length);
        router.Experts.OnRead = (_, _, _) => Task.FromResult(new float[7]);
        Assert.Equal(4, (await SelectAsync(router, question)).Length);
        await router.Directory.SetOfflineAsync(ExpertId.Parse("alpha"), offline: true, default);
        Assert.Equal(3, (await SelectAsync(router, question)).Length);
    }

    [Fact]
    public async Task The_questions_that_come_while_one_is_read_are_read_side_by_side()
    {
        await using var router = await StartAsync("--Mesh:Router:QuestionTimeout=00:01:00");
        var first = new TaskCompletionSource();
        router.Experts.OnRead = async (_, text, _) =>
        {
            await first.Task;
            return [ScriptedWorkers.Tokenizer.Decode(text).Any(char.IsDigit) ? 1 : -1];
        };
        using var leaving = new CancellationTokenSource();
        var readings = new[] { "17 + 25", "Hi", "1", "Gone", "Who", "2" }.Select(text => ReadAsync(router, text, text == "Gone" ? leaving.Token : default)).ToList();
        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => readings[3]);
        readings.RemoveAt(3);
        first.SetResult();
        Assert.Equal(["beta", "gamma", "beta", "gamma", "beta"], (await Task.WhenAll(readings)).Select(reading => reading.Parts.Single().Scores.Leader));
        Assert.Equal([1, 4], router.Experts.ReadBatches);
    }

    /// <summary>Unread, it would go to every expert, just when the mesh is busiest.</summary>
    [Fact]
    public async Task A_question_outwaits_its_timeout_while_the_reader_finishes_those_before_it()
    {
        var (time, calls) = (new FakeTimeProvider(), new System.Collections.Concurrent.ConcurrentQueue<TaskCompletionSource<float[]>>());
        await using var router = await StartAsync();
        router.Experts.OnRead = (_, _, _) =>
        {
            var call = new TaskCompletionSource<float[]>();
            calls.Enqueue(call);
            Signals.Raise();
            return call.Task;
        };
        using var reader = new GateReader(
            router.Pool.Embedder, router.Pool.Tokenizers, new(router.Directory, _ => true, time), new(null), TimeSpan.FromSeconds(10), time, NullLogger<GateReader>.Instance);
        var routing = router.Sessions.Peek(ExpertFilter.All).Current;
        var (first, second) = (reader.ReadAsync(router.Pool, routing, new("1", []), default), reader.ReadAsync(router.Pool, routing, new("2", []), default));
        calls.First().SetResult([1]);
        Assert.NotEmpty((await first).Parts);
        await Signals.UntilAsync(() => calls.Count == 2);
        time.Advance(TimeSpan.FromSeconds(11));
        calls.Last().SetResult([1]);
        Assert.NotEmpty((await second).Parts);
    }

    [Fact]
    public async Task A_call_that_hangs_ends_when_nobody_waits_for_it()
    {
        await using var router = await StartAsync("--Mesh:Router:QuestionTimeout=00:01:00");
        var answers = router.Experts.OnRead;
        router.Experts.OnRead = (_, _, stop) => new TaskCompletionSource<float[]>().Task.WaitAsync(stop);
        using var leaving = new CancellationTokenSource();
        var stuck = ReadAsync(router, "Hi", leaving.Token);
        router.Experts.OnRead = answers;
        var next = ReadAsync(router, "17 + 25", default);
        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => stuck);
        Assert.Equal("beta", (await next).Parts.Single().Scores.Leader);
    }

    [Fact]
    public async Task Feedback_learns_what_the_gate_made_of_the_question()
    {
        await using var router = await StartAsync();
        var answer = await router.AskAsync("/v1/completions", new { prompt = "17 + 25", max_tokens = 1 });
        var decision = await router.Services.GetRequiredService<DecisionLog>().FindAsync(answer.GetProperty("id").GetString()!, default);
        Assert.Equal(Math.Log(1500), decision!.Parts.Single(part => part.Expert == "beta").Prior, 0.01);
    }

    public void Dispose() => _folder.Dispose();

    private static object Turn(string role, string content) => new { role, content };

    private static Task<Reading> ReadAsync(RouterHost router, string question, CancellationToken cancellationToken) =>
        router.Pool.GateReader.ReadAsync(router.Pool, router.Sessions.Peek(ExpertFilter.All).Current, new(question, []), cancellationToken).AsTask();

    private static async Task<string[]> SelectAsync(RouterHost router, object body) =>
        [.. (await router.AskAsync("/mesh/select", body)).GetProperty("experts").EnumerateArray().Select(vote => vote.GetProperty("expert").GetString()!)];

    private async Task<RouterHost> StartAsync(params string[] settings)
    {
        var path = Path.Combine(_folder.Path, "gate.json");
        var map = new QuestionMap("alpha", 0.9, [0, 0, 0], MemoryMarshal.AsBytes<float>([0, 20, -20]).ToArray()) { Profile = ReaderProfile.Of([[0]], null) };
        new GateModel(ScriptedWorkers.Tokenizer.Fingerprint, ["alpha", "beta", "gamma"], [], [0, 0, 0], 0, 0.999, 1, map).Save(path, null);
        var router = await RouterHost.StartToysAsync(settings: [$"--Mesh:GateFile={path}", .. settings]);
        router.Experts.OnRead = (reader, text, _) =>
        {
            Assert.Equal("alpha", reader.Value);
            _read.Add(text);
            return Task.FromResult<float[]>([ScriptedWorkers.Tokenizer.Decode(text).Any(char.IsDigit) ? 1 : -1]);
        };
        return router;
    }
}
