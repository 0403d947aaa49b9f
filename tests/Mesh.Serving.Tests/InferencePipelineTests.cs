using Mesh.Contracts.Requests;
using Mesh.Ensemble;
using Mesh.Ensemble.Routing;
using Mesh.Ensemble.TokenLoop;
using Mesh.Pools.Tests;
using Mesh.Serving.Answers;
using Mesh.Serving.Planning;
using Mesh.Serving.Requests;
using Mesh.Testing;

namespace Mesh.Serving.Tests;

public sealed class InferencePipelineTests : IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly ToyMesh _mesh = new(("A: {{ messages[0].content }}", ["alpha", "beta"]), ("B: {{ messages[0].content }}", ["other"]));
    private readonly Sink _sink = new();

    [Theory, InlineData(false, "Started Finished"), InlineData(true, "Started Grown Grown Grown Closed Finished")]
    public async Task A_request_is_a_stream_of_events(bool stream, string events)
    {
        await AnswerAsync(Ask() with { Stream = stream });
        // The tokenizer is read in the background, so the first request may have to wait for it.
        Assert.Equal(events, string.Join(' ', _sink.Events.SkipWhile(e => e is AnswerEvent.Loading).Select(e => e.GetType().Name)));
        Assert.Equal((3, FinishReason.Length), (_sink.Completion.CompletionTokens, _sink.Completion.Choices[0].Finish));
    }

    [Theory, InlineData("mesh", "A: Hi"), InlineData("other", "B: Hi")]
    public async Task The_pool_of_the_model_writes_the_prompt_and_holds_the_place(string model, string prompt)
    {
        int[] running = [];
        _sink.OnGrown = () => running = [.. _mesh.Models.Pools.Select(pool => pool.Queue.Running)];
        await AnswerAsync(Ask() with { Model = model, Stream = true });
        Assert.Equal(prompt, _sink.Completion.Tokenizer!.Decode(_sink.Completion.Prompts[0].AsSpan()));
        Assert.Equal(model == "mesh" ? [1, 0] : [0, 1], running);
    }

    [Fact]
    public async Task Filters_stand_around_the_answer_in_their_order_and_one_that_refuses_ends_it()
    {
        var calls = new List<string>();
        await AnswerAsync(Ask(), Noting("outer"), Noting("inner"));
        Assert.Equal(["outer", "inner", "inner done", "outer done"], calls);

        calls.Clear();
        await Assert.ThrowsAsync<ApiException>(() => AnswerAsync(Ask(), Noting("outer"), new Filter((_, _) => throw ApiErrors.Halted()), Noting("inner")));
        Assert.Equal(["outer"], calls);

        Filter Noting(string name) => new(async (run, next) =>
        {
            calls.Add(name);
            await next(run);
            calls.Add($"{name} done");
        });
    }

    [Fact]
    public async Task The_settings_of_a_request_go_over_those_of_the_filters_before_and_stay_one_object()
    {
        IRoutingSource? routing = null;
        await AnswerAsync(
            Ask() with { Ensemble = new() { Settings = new() { ["gate"] = "evidence" } } },
            [],
            [
                new Routing(run => run.AmendRouting(r => r with { Options = r.Options with { Gate = GateKind.Uniform, K = 1 } })),
                new GateFilter(),
                new Routing(run => routing = run.Routing),
            ]);
        Assert.Equal((GateKind.Evidence, 1), (routing!.Current.Options.Gate, routing.Current.Options.K));
        Assert.Same(routing.Current, routing.Current);
    }

    [Fact]
    public async Task A_reader_that_is_behind_holds_no_place()
    {
        var reader = new TaskCompletionSource();
        _sink.Behind = reader.Task;
        var answering = AnswerAsync(Ask() with { Stream = true });
        await _sink.Waits.Task.WaitAsync(Limit);
        _mesh.Models.Default.Queue.Changed += Signals.Raise;
        await Signals.UntilAsync(() => _mesh.Models.Default.Queue.Running == 0);
        reader.SetResult();
        await answering;
        Assert.Equal(3, _sink.Completion.CompletionTokens);
    }

    [Fact]
    public async Task Observers_hear_how_it_ended_and_a_halt_is_told_as_one()
    {
        var observer = new Observer();
        var observing = new Filter((run, next) =>
        {
            run.AddObserver(observer);
            return next(run);
        });
        await AnswerAsync(Ask(), observing);
        Assert.Equal((3, Ending.Finished), (observer.Tokens, observer.Ending));

        _sink.OnGrown = _mesh.Halt;
        var error = await Assert.ThrowsAsync<ApiException>(() => AnswerAsync(Ask() with { Stream = true }, observing));
        Assert.Equal((ApiErrors.MeshHalted, Ending.Abandoned, 0), (error.Code, observer.Ending, _mesh.Models.Default.Queue.Running));
    }

    [Theory, InlineData(0, 0, "empty_prompt"), InlineData(1, 1 << 20, "invalid_token"), InlineData(100, 5, "context_length_exceeded")]
    public async Task A_text_that_the_model_cannot_read_is_blamed_on_its_field(int count, int token, string code)
    {
        var text = new AnswerInput.Text("words", [new("words", [.. Enumerable.Repeat(((string?)null, token), count)])]);
        var error = await Assert.ThrowsAsync<ApiException>(() => Server([], []).AnswerAsync(new("id-", text, Ask()), _sink).WaitAsync(Limit));
        Assert.Equal(code, error.Code);
        Assert.StartsWith("words", error.Parameter);
    }

    [Theory, InlineData(false, "Loading Noted Started Finished"), InlineData(true, "Loading Noted Started Grown Closed Finished")]
    public async Task Filters_and_their_observers_see_a_consensus_as_one_answer(bool stream, string events)
    {
        var counter = new Counter();
        await AnswerAsync(Ask() with { Samples = 3, Stream = stream }, counter);
        Assert.Equal(events, string.Join(' ', _sink.Events.Select(e => e.GetType().Name)));
        Assert.Equal(["filter", "start", $"Finished {_sink.Completion.Id}"], counter.Heard);
        Assert.True(_sink.Completion.Discarded.CompletionTokens >= 3);
    }

    [Fact]
    public async Task No_member_of_a_consensus_is_routed_if_a_filter_refuses()
    {
        var routed = false;
        await Assert.ThrowsAsync<ApiException>(() =>
            AnswerAsync(Ask() with { Samples = 3 }, [new Filter((_, _) => throw ApiErrors.Halted())], [new Routing(_ => routed = true)]));
        Assert.False(routed);
    }

    [Theory, InlineData(null), InlineData(3)]
    public async Task A_request_whose_memories_do_not_all_fit_is_filtered_and_started_once(int? samples)
    {
        var (counter, plain) = (new Counter(), new AnswerRequest("id-", Chat("Hi"), Ask() with { Samples = samples }));
        var request = With(string.Join(' ', Enumerable.Range(0, 200)), With("Yes.", plain));
        await Server([counter], []).AnswerAsync(request, _sink).WaitAsync(Limit);
        Assert.Equal("A: Yes. Hi", _sink.Completion.Tokenizer!.Decode(_sink.Completion.Prompts[0].AsSpan()));
        Assert.Equal(["filter", "start", $"Finished {_sink.Completion.Id}"], counter.Heard);

        static AnswerInput Chat(string text) => new AnswerInput.Chat("messages", [new("user", text)]);

        AnswerRequest With(string memory, AnswerRequest fallback) =>
            plain with { Input = Chat($"{memory} Hi"), Added = new(plain.Input, [memory]), Fallback = fallback };
    }

    [Theory, InlineData(null), InlineData(3)]
    public async Task A_request_that_waits_for_its_budget_passes_the_later_stages_once_and_only_after_that(int? samples)
    {
        var (counter, budget) = (new Counter(), new Reserved());
        var request = new AnswerRequest("id-", new AnswerInput.Chat("messages", [new("user", "Hi")]), Ask() with { Samples = samples });
        var answering = Server([counter], []).RunAsync(new(null, request, _sink, default) { Reservation = budget });
        await budget.Waits.Task.WaitAsync(Limit);
        Assert.Empty(counter.Heard);
        budget.Freed.SetResult();
        await answering.WaitAsync(Limit);
        Assert.Equal(["filter", "start", $"Finished {_sink.Completion.Id}"], counter.Heard);
    }

    public Task InitializeAsync() => _mesh.ApplyAsync();

    public Task DisposeAsync() => _mesh.StopAsync();

    private static CompletionSettings Ask() => new() { Model = "mesh", MaxTokens = 3, LeastTokens = 3, Sampling = new() { Seed = 1 } };

    private InferencePipeline Server(IInferenceStage[] filters, IRoutingFilter[] routing) => ToyPipeline.Of(_mesh.Models, filters, routing);

    private Task AnswerAsync(CompletionSettings settings, params IInferenceStage[] filters) => AnswerAsync(settings, filters, []);

    private Task AnswerAsync(CompletionSettings settings, IInferenceStage[] filters, IRoutingFilter[] routing) =>
        Server(filters, routing).AnswerAsync(new("id-", new AnswerInput.Chat("messages", [new("user", "Hi")]), settings), _sink).WaitAsync(Limit);

    private sealed class Filter(Func<AnswerRun, Func<AnswerRun, Task>, Task> around) : IInferenceStage
    {
        public Task InvokeAsync(InferenceContext context, InferenceStep next) => around(context.Run, _ => next(context));
    }

    private sealed class Counter : IInferenceStage, IAnswerObserver
    {
        public List<string> Heard { get; } = [];

        public Task InvokeAsync(InferenceContext context, InferenceStep next)
        {
            Heard.Add("filter");
            context.Run.AddObserver(this);
            return next(context);
        }

        public void OnStart(Completion completion) => Heard.Add("start");
        public void OnEnd(Completion completion, Ending ending, TimeSpan held) => Heard.Add($"{ending} {completion.Id}");
    }

    private sealed class Reserved : IReservation
    {
        public TaskCompletionSource Waits { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
        public TaskCompletionSource Freed { get; } = new();

        public bool TryReserve(AnswerRun run) => Freed.Task.IsCompleted;

        public Task WaitAsync(InferenceContext context)
        {
            Waits.SetResult();
            return Freed.Task;
        }
    }

    private sealed class Routing(Action<AnswerRun> route) : IRoutingFilter
    {
        public ValueTask RouteAsync(AnswerRun run, CancellationToken cancellationToken)
        {
            route(run);
            return default;
        }
    }

    private sealed class Observer : IAnswerObserver, IChoiceObserver
    {
        public int Tokens { get; private set; }
        public Ending? Ending { get; private set; }

        public IChoiceObserver Observe(Completion completion, CompletionChoice choice) => this;
        public void OnToken(in TokenEvent token) => Tokens++;
        public void OnEnd(Completion completion, Ending ending, TimeSpan held) => Ending = ending;
    }

    private sealed class Sink : IAnswerSink
    {
        public List<AnswerEvent> Events { get; } = [];
        public Completion Completion => Events.OfType<AnswerEvent.Started>().Last().Completion;
        public Action? OnGrown { get; set; }
        public Task Behind { get; set; } = Task.CompletedTask;
        public TaskCompletionSource Waits { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ValueTask WriteAsync(AnswerEvent next, CancellationToken cancellationToken)
        {
            Events.Add(next);
            if (next is not AnswerEvent.Grown)
                return default;
            OnGrown?.Invoke();
            Waits.TrySetResult();
            return new(Behind);
        }
    }
}
