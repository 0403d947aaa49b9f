using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.TokenLoop;
using Mesh.Pools.Tests;
using Mesh.Serving.Answers;
using Mesh.Serving.Planning;
using Mesh.Serving.Requests;
using Mesh.Serving.Running;
using Mesh.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Serving.Tests;

/// <summary>The question's first part goes to another family, and its second stays with the request's own experts.</summary>
public sealed class PartsStrategyTests : IAsyncLifetime
{
    private const string Stars = "Telescope orbit distance of", First = Stars + " Mars?", Second = "Who wrote Dracula?";
    private const string Turns = "{% for m in messages %}[{{ m.role }}] {{ m.content }}{% endfor %}";

    private readonly ToyMesh _mesh = new(512, ("A" + Turns, ["base", "guest"]), ("B" + Turns, ["stars"]));
    private readonly Watcher _watcher = new();
    private IAnswerSource _source = new TokenLoopSource(TimeProvider.System, NullLogger.Instance);

    public PartsStrategyTests() => _mesh.Examples["stars"] = WordStates.Questions(Stars);

    [Fact]
    public async Task Each_choice_routes_its_own_later_parts_and_only_the_first_part_hears_the_start_and_the_end()
    {
        await AnswerAsync(settings => settings with { Choices = 2, Candidates = 2 });
        Assert.All(_watcher.Completion!.Choices, choice => Assert.Equal([First, Second], choice.Parts.Select(part => part.Question)));
        Assert.Equal("start choice choice Finished", _watcher.Around.ToString());
        Assert.Equal(["", "start choice choice Finished", "choice", "choice"], _watcher.Routed.Select(observer => observer.ToString()));
    }

    [Fact]
    public async Task A_preview_routes_only_the_first_part()
    {
        await AnswerAsync(settings => settings with { Kind = RequestKind.Preview });
        var completion = _watcher.Completion!;
        Assert.Equal((2, 0), (_watcher.Routed.Count, completion.Choices[0].Parts.Count));
        Assert.Equal($"B[user] {First}", completion.Tokenizer!.Decode(completion.Prompts[0].AsSpan()));
    }

    [Fact]
    public async Task A_halt_in_a_part_that_another_family_began_is_told_as_one()
    {
        _watcher.OnGrown = _mesh.Halt;
        var error = await Assert.ThrowsAsync<ApiException>(() => AnswerAsync(settings => settings with { Stream = true }));
        Assert.Equal((ApiErrors.MeshHalted, "start choice Abandoned"), (error.Code, _watcher.Around.ToString()));
        Assert.All(_mesh.Models.Pools, pool => Assert.Equal(0, pool.Queue.Running));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Filters_parts_and_streams_work_the_same_over_another_source(bool stream)
    {
        _source = new Parrot();
        await AnswerAsync(settings => settings with { Stream = stream });
        var choice = _watcher.Completion!.Choices[0];
        Assert.Equal($"{First}\n\n{Second}", Encoding.UTF8.GetString([.. _watcher.Streamed, .. choice.Text]));
        Assert.Equal((FinishReason.Stop, "start choice Finished"), (choice.Finish, _watcher.Around.ToString()));
        Assert.NotEqual(0, _watcher.Completion.FirstTokenAt);
    }

    public Task InitializeAsync() => _mesh.ApplyAsync();

    public Task DisposeAsync() => _mesh.StopAsync();

    private Task AnswerAsync(Func<CompletionSettings, CompletionSettings> change)
    {
        var settings = change(new() { Model = "mesh", MaxTokens = 64, Sampling = new() { Temperature = 0 } });
        return ToyPipeline.Of(_mesh.Models, [_watcher], [new GateFilter(), _watcher], _source)
            .AnswerAsync(new("id-", new AnswerInput.Chat("messages", [new("user", $"{First} {Second}")]), settings), _watcher).WaitAsync(TimeSpan.FromMinutes(2));
    }

    /// <summary>Answers each question with the question, and asks no expert.</summary>
    private sealed class Parrot : IAnswerSource
    {
        public async IAsyncEnumerable<AnswerEvent.Grown> WriteAsync(ChoiceRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
        {
            foreach (var token in request.Run.Model.Tokenizer!.Encode(request.Run.Plan.Question!))
            {
                await Task.Yield();
                request.Choice.Add(new(new(token, 0, FinishReason.None)));
                yield return new(request.Choice);
            }
            if (!request.IsLast)
                yield break;
            request.Choice.Add(new(new(request.Run.Model.Tokenizer!.End, 0, FinishReason.Stop)));
            yield return new(request.Choice);
        }

        public Task EchoAsync(AnswerRun run, CompletionChoice choice, CancellationToken cancellationToken) => throw new NotSupportedException();
    }

    /// <summary>Adds an observer around the answer and one in each routing, and reads the events.</summary>
    private sealed class Watcher : IInferenceStage, IRoutingFilter, IAnswerSink
    {
        public Observer Around { get; } = new();
        public ConcurrentQueue<Observer> Routed { get; } = [];
        public Completion? Completion { get; private set; }
        public List<byte> Streamed { get; } = [];
        public Action? OnGrown { get; set; }

        public Task InvokeAsync(InferenceContext context, InferenceStep next)
        {
            context.Run.AddObserver(Around);
            return next(context);
        }

        public ValueTask RouteAsync(AnswerRun run, CancellationToken cancellationToken)
        {
            var observer = new Observer();
            Routed.Enqueue(observer);
            run.AddObserver(observer);
            return default;
        }

        public ValueTask WriteAsync(AnswerEvent next, CancellationToken cancellationToken)
        {
            if (next is AnswerEvent.Started(var completion))
                Completion = completion;
            if (next is not AnswerEvent.Grown(var choice, _))
                return default;
            Streamed.AddRange(choice.Text);
            OnGrown?.Invoke();
            return default;
        }
    }

    private sealed class Observer : IAnswerObserver
    {
        private readonly ConcurrentQueue<string> _heard = [];

        public void OnStart(Completion completion) => _heard.Enqueue("start");

        public IChoiceObserver? Observe(Completion completion, CompletionChoice choice)
        {
            _heard.Enqueue("choice");
            return null;
        }

        public void OnEnd(Completion completion, Ending ending, TimeSpan held) => _heard.Enqueue($"{ending}");

        public override string ToString() => string.Join(' ', _heard);
    }
}
