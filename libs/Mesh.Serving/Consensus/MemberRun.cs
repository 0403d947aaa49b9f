using System.Collections.Concurrent;
using System.Text;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Mesh.Serving.Results;

namespace Mesh.Serving.Consensus;

/// <summary>
/// One member's request. It passes the filters like any other, but pauses inside them when its answer is written. Only the winner goes on, so only it gets a receipt.
/// </summary>
/// <param name="onLabel">Hears the label before the answer is written.</param>
internal sealed class MemberRun(AnswerRequest request, ResultReader reader, SampleSpread spread, Func<AnswerEvent, CancellationToken, ValueTask> onLabel)
    : IAnswerSink, IAnswerObserver, IChoiceObserver, IDisposable
{
    private readonly TaskCompletionSource _voted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<IEnumerable<ExpertPeer>> _won = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<ExpertPeer, bool> _readers = [];
    private CancellationTokenSource _stop = null!;
    private Task _running = Task.CompletedTask;

    public AnswerRequest Request => request;

    /// <summary>Completes when it has its ballot, has failed or was stopped. It never fails.</summary>
    public Task Voted => _voted.Task;

    public Ballot? Ballot { get; private set; }

    public Exception? Fault { get; private set; }

    /// <summary>Null until it has a place in the queue.</summary>
    public Completion? Completion { get; private set; }

    public List<AnswerEvent> Events { get; } = [];

    /// <summary>The replicas that were given the question.</summary>
    public IEnumerable<ExpertPeer> Readers => _readers.Keys;

    /// <param name="answer">Runs the request, with <see cref="VoteAsync"/> inside its filters.</param>
    public void Start(Func<MemberRun, CancellationToken, Task> answer, CancellationToken cancellationToken)
    {
        _stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _running = Task.Run(async () =>
        {
            try
            {
                await answer(this, _stop.Token);
            }
            catch (Exception fault)
            {
                Fault = _stop.IsCancellationRequested ? null : fault;
            }
            _voted.TrySetResult();
        }, CancellationToken.None);
    }

    public async Task VoteAsync(AnswerRun run, Func<Task> write, CancellationToken cancellationToken)
    {
        run.AddObserver(this);
        run.Spread = spread;
        await write();
        // Another member may be waiting for this memory.
        run.Model.Dispose();
        var choice = Completion!.Choices[0];
        var isCut = choice.Finish == FinishReason.Length;
        var result = choice.Calls.Count == 0 ? reader.Read(Encoding.UTF8.GetString(choice.Text), isCut) : isCut ? null : JsonResults.OfCalls(choice.Calls);
        Ballot = new(result, isCut);
        _voted.SetResult();
        foreach (var replica in await _won.Task.WaitAsync(cancellationToken))
            run.OnRead(replica);
    }

    /// <summary>Lets the request come to its end.</summary>
    /// <param name="readers">Of all members, since a receipt names every machine that read the question.</param>
    public Task WinAsync(IEnumerable<ExpertPeer> readers)
    {
        _won.SetResult(readers);
        return _running;
    }

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _running;
    }

    public ValueTask WriteAsync(AnswerEvent next, CancellationToken cancellationToken)
    {
        Events.Add(next);
        return next is AnswerEvent.Labelled ? onLabel(next, cancellationToken) : default;
    }

    public void OnStart(Completion completion) => Completion = completion;

    public IChoiceObserver Observe(Completion completion, CompletionChoice choice) => this;

    public void OnRead(ExpertPeer replica) => OnAsked(replica);

    public void OnAsked(ExpertPeer replica) => _readers.TryAdd(replica, true);

    public void Dispose() => _stop.Dispose();
}
