using System.Runtime.CompilerServices;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Records;
using Mesh.Ensemble.TokenLoop;
using Mesh.Platform.Keys;
using Mesh.Testing;
using Router.Api.Tests.Doors;
using static Router.Api.Tests.Features.Requests.RunningCalls;

namespace Router.Api.Tests.Features.Requests;

public sealed class CancelTests
{
    private const string Prompt = """ "model":"alpha","prompt":"Hi" """, Input = """ "model":"alpha","input":"Hi" """;

    [Theory]
    [InlineData(Chat, Hi), InlineData("/v1/completions", Prompt), InlineData("/v1/responses", Input), InlineData("/v1/messages", Hi)]
    [InlineData("/api/chat", Hi), InlineData("/api/generate", Prompt), InlineData("/completion", Prompt)]
    public async Task A_cancelled_answer_ends_with_an_error_frees_its_slot_and_says_so_in_its_record(string path, string fields)
    {
        await using var router = await RouterHost.SharedAsync();
        router.Loop.Stall();
        foreach (var (stream, status) in new[] { ("false", 499), ("true", 200) })
        {
            var asked = router.Client.BeginAsync(path, $"{fields},\"stream\":{stream}");
            var listed = await router.Client.ListedAsync();
            Assert.DoesNotContain("private", await router.Client.GetStringAsync("/mesh/requests/running"));

            var body = await router.Client.CancelAsync(listed.AnswerId ?? listed.Id[..12], asked, status);

            Assert.DoesNotMatch("""\[DONE]|"finish_reason":"|message_stop|response.completed|"done":true|"stop":true""", body);
            Assert.Equal((await asked).Headers.GetValues("x-request-id").Single(), listed.Id);
            Assert.Equal((0, 0), (router.Pool.Queue.Running, (await router.Client.RunningAsync()).Total));
            var record = Assert.Single((await router.Client.RecordsAsync($"id={listed.Id}")).Requests);
            Assert.Equal((RequestOutcome.Abandoned, "request_cancelled", 3), (record.Outcome, record.Error, record.CompletionTokens));
            Assert.Equal((record.Model, record.PromptTokens), (listed.Model, listed.PromptTokens));
            await RouterHost.ErrorAsync(await router.Client.CancelAsync(listed.Id), 404);
        }
    }

    [Fact]
    public async Task Requests_that_wait_for_a_slot_or_a_model_are_cancelled()
    {
        (string Path, string Fields)[] routes =
        [
            (Chat, Hi), (Chat, Hi + ""","stream":true"""), (Chat, Hi + ""","mesh":{"consensus":1}"""), ("/v1/embeddings", Input),
            ("/api/embed", Input), ("/embedding", Input), ("/v1/rerank", """ "model":"alpha","query":"a","documents":["b"] """),
        ];
        await using var router = await RouterHost.StartAsync(settings: ["--Mesh:Router:MaxConcurrent=1", "--Mesh:Router:MaxChoices=1"]);
        using (await router.Pool.Queue.EnterAsync(1, default))
            foreach (var (path, fields) in routes)
            {
                var asked = router.Client.BeginAsync(path, fields);
                await router.Pool.Queue.UntilAsync(() => router.Pool.Queue.Waiting == 1);
                await router.Client.CancelAsync((await router.Client.ListedAsync(RequestState.Waiting)).Id, asked);
                Assert.Equal(0, router.Pool.Queue.Waiting);
            }
        await router.PutAsync("alpha", ExpertState.Loading);
        foreach (var (path, fields) in routes)
        {
            var asked = router.Client.BeginAsync(path, fields);
            await router.Client.CancelAsync((await router.Client.ListedAsync(RequestState.Loading)).Id, asked);
        }
    }

    [Fact]
    public async Task Only_an_admin_sees_and_cancels_requests()
    {
        using var keys = new TemporaryKeys();
        var user = new ApiKeyFile(keys.File).Add("script", ApiKeyRole.User);
        await using var router = await RouterHost.StartAsync(settings: $"--Mesh:ApiKeysFile={keys.File}");
        using var script = new HttpClient { BaseAddress = router.Address, DefaultRequestHeaders = { { "x-api-key", user } } };
        router.Client.DefaultRequestHeaders.Authorization = new("Bearer", keys.Key);
        router.Loop.Stall();
        var asked = script.BeginAsync();
        var listed = await router.Client.ListedAsync();

        await RouterHost.ErrorAsync(await script.GetAsync("/mesh/requests/running"), 403);
        await RouterHost.ErrorAsync(await script.CancelAsync(listed.Id), 403);

        Assert.Equal(("script", false, 1), (listed.Key, listed.Door, router.Pool.Queue.Running));
        await router.Client.CancelAsync(listed.Id, asked);
    }

    [Fact]
    public async Task A_prefix_that_two_requests_share_cancels_neither()
    {
        await using var router = await RouterHost.SharedAsync();
        router.Loop.Stall();
        var first = router.Client.BeginAsync();
        var listed = await router.Client.ListedAsync();
        var second = router.Client.BeginAsync();
        await Signals.UntilAsync(async () => (await router.Client.RunningAsync()).Total == 2, "both are listed");

        Assert.Contains(listed.UniqueId, $"{await RouterHost.ErrorAsync(await router.Client.CancelAsync("req_"), 409)}");

        await router.Client.CancelAsync(listed.UniqueId, first);
        await router.Client.CancelAsync((await router.Client.ListedAsync()).Id, second);
    }

    [Theory, Trait("Suite", "CI"), InlineData("false", 499), InlineData("true", 200)]
    public async Task A_door_passes_the_error_on_and_does_not_answer_in_place_of_its_home(string stream, int status)
    {
        await using var home = await RouterHost.StartAsync();
        await using var door = new CabledDoor();
        await using var local = await RouterHost.StartAsync(new ScriptedLoop(), door.AddTo);
        await door.StartAsync(home.Address, home.Node);
        home.Loop.Stall();
        var asked = door.Client.BeginAsync(Chat, $"{Hi},\"stream\":{stream}");
        var listed = await home.Client.ListedAsync();
        await RouterHost.ErrorAsync(await door.Client.CancelAsync(listed.Id), 403);

        await home.Client.CancelAsync(listed.Id, asked, status);

        Assert.Equal(("sam", true, 0, false), (listed.Key, listed.Door, door.LocalRequests, door.IsAlone));
    }

    [Fact, Trait("Suite", "Full")]
    public async Task A_paused_answer_is_cancelled_and_a_running_one_gives_up_the_only_sequence_of_its_worker()
    {
        const string Endless = """ "prompt":"Define river.","max_tokens":200,"ignore_eos":true """;
        using var keys = new TemporaryKeys();
        var script = ("x-api-key", new ApiKeyFile(keys.File).Add("script", ApiKeyRole.User));
        var loop = new HeldLoop();
        await using var router = await RouterHost.StartRealAsync(["generalist"], new() { MaxSequences = 1 }, new() { Speculation = 0 }, loop.Around,
            $"--Mesh:ApiKeysFile={keys.File}", "--Mesh:Router:MaxConcurrent=1", "--Mesh:Router:MaxChoices=1");
        using var console = new HttpClient { BaseAddress = router.Address, DefaultRequestHeaders = { { "x-api-key", keys.Key } } };
        var paused = router.Client.BeginAsync("/v1/completions", Endless, script);
        await console.ListedAsync();
        var running = console.BeginAsync("/v1/completions", Endless);
        await router.Pool.Queue.UntilAsync(() => router.Pool.Queue.Waiting == 1);
        loop.First.SetResult();

        var (waits, runs) = (await console.ListedAsync(RequestState.Paused), await console.ListedAsync());
        await console.CancelAsync(waits.Id, paused);
        await console.CancelAsync(runs.Id, running);

        (await console.BeginAsync("/v1/completions", """ "prompt":"2 + 2 =","max_tokens":2 """)).EnsureSuccessStatusCode();
    }

    /// <summary>Holds each answer after its third token. <see cref="First"/> lets the first one go on.</summary>
    private sealed class HeldLoop : ITokenLoop
    {
        private ITokenLoop _loop = null!;
        private int _begun;

        public TaskCompletionSource First { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ITokenLoop Around(ITokenLoop loop)
        {
            _loop = loop;
            return this;
        }

        public async IAsyncEnumerable<TokenEvent> RunAsync(GenerationRequest request, [EnumeratorCancellation] CancellationToken cancellationToken = default)
        {
            var (isFirst, count) = (Interlocked.Increment(ref _begun) == 1, 0);
            await foreach (var token in _loop.RunAsync(request, cancellationToken))
            {
                yield return token;
                if (++count == 3)
                    await (isFirst ? First.Task.WaitAsync(cancellationToken) : Task.Delay(Timeout.Infinite, cancellationToken));
            }
        }
    }
}
