using Mesh.Contracts.Requests;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Pools;
using Mesh.Pools.Servers;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Mesh.Serving.Running;
using Microsoft.Extensions.Logging;

namespace Mesh.Serving.Racing;

/// <summary>
/// Lets several replicas think about one request, and sends the answer of the first that ends its thought. Shorter thoughts are more often right
/// (Hassid et al., arXiv 2505.17813). All samples share the request's lease, routing and place in the queue, so a race adds no demand.
/// </summary>
/// <param name="completion">The one that is sent. It begins with the first sample's choice, and ends with the winner's.</param>
/// <param name="observers">Those of the whole answer. The routing's own observers hear only the first sample.</param>
internal sealed partial class Race(
    Completion completion, IEnumerable<IAnswerObserver> observers, StreamOutlet? outlet, IAnswerSink sink, IdleReplicas idle,
    TimeProvider time, ILogger log)
{
    private const string Note = "race";

    /// <summary>So long, at most, another request shares its machine with an extra sample.</summary>
    private static readonly TimeSpan WatchInterval = TimeSpan.FromMilliseconds(25);

    private readonly AnswerRun _whole = completion.Run;
    private readonly List<Racer> _racers = [];

    /// <summary>It answers if nobody wins, so it never yields to a request.</summary>
    private Racer? Keeper => _racers.Find(racer => !racer.IsOut);

    /// <param name="write">Has the source write a sample, with the sample as its outlet.</param>
    /// <returns>False: there is no race, and the choice is still empty.</returns>
    public async Task<bool> TryWriteAsync(Func<Racer, CancellationToken, Task> write, CancellationToken cancellationToken)
    {
        var reason = RaceRules.WhyNot(_whole);
        if (reason is not null || RaceRules.ReplicasOf(_whole) is not { } experts || _whole.Model.Pool.Queue.Waiting > 0 || idle.Find(experts) is null)
        {
            await TellAloneAsync(_whole, reason ?? RaceRules.NoIdleReplica, sink, cancellationToken);
            return false;
        }
        try
        {
            await StartAsync(experts, write, cancellationToken);
            var winner = await WatchAsync(cancellationToken);
            await EndAsync(winner, cancellationToken);
            winner.Choose();
            await winner.Writing;
            return true;
        }
        // Each sample was held to its replica, so others may still be able to answer.
        catch (Exception fault) when (IsExpected(fault) && _racers.Count > 1 && completion.Choices[0].IsHeld)
        {
            completion.Exchange(new(_whole, completion.Prompts, time));
            await TellAsync(new("alone", []) { Reason = "Its samples have failed." }, cancellationToken);
            return false;
        }
        finally
        {
            await Task.WhenAll(_racers.Select(racer => racer.StopAsync()));
            _racers.ForEach(racer => racer.Dispose());
        }
    }

    /// <summary>The first sample goes where an ordinary answer would, such as to its conversation's cache.</summary>
    private async Task StartAsync(ExpertPeer[][] experts, Func<Racer, CancellationToken, Task> write, CancellationToken cancellationToken)
    {
        var first = Start(new(_whole.Plan, _whole.Model) { Observers = _whole.Observers }, [.. experts.SelectMany(all => all)]);
        await first.Seated.WaitAsync(cancellationToken);
        foreach (var request in Samples.Of(_whole.Plan.Request, _whole.Samples, _whole.Model.Tag).Skip(1))
        {
            var plan = PlanOf(request);
            if (first.State is RacerState.Ended or RacerState.Failed
                || idle.Borrow([.. experts.Select(all => all.Except(first.Replicas).ToArray())]) is not { } borrowed)
                break;
            first.Stay();
            Start(new(plan, _whole.Model) { Observers = [.. observers] }, borrowed);
        }

        Racer Start(AnswerRun run, ExpertPeer[] replicas)
        {
            run.RouteBy(_whole.Routing);
            var own = _racers.Count == 0 ? completion : new(run, run.Plan.Prompts, time);
            var racer = new Racer(run, own, replicas, areBorrowed: _racers.Count > 0, outlet, cancellationToken);
            _racers.Add(racer);
            racer.Start(write);
            return racer;
        }
    }

    private AnswerPlan PlanOf(AnswerRequest request) => _whole.Plan is { ForServers: null } plan
        ? new(request, _whole.Model, [[.. plan.Prompts[0]]], plan.MaxTokens, plan.Id)
        : new(request, ServerRequests.Of(request), _whole.Plan.MaxTokens, _whole.Plan.Id);

    private async Task<Racer> WatchAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            // Read first: a sample that ends its thought in between must not be taken for one that has given up.
            var thinking = _racers.FindAll(racer => racer.State == RacerState.Thinking);
            if (_racers.Where(racer => racer.State == RacerState.Ended).MinBy(racer => racer.Place) is { } winner)
                return winner;
            if (Keeper is not { } keeper)
                return _racers.First(racer => racer.State == RacerState.Failed);
            if (thinking.TrueForAll(racer => racer == keeper))
                return keeper;
            keeper.EndLoan();
            if (_racers.FindLast(MustStop) is { } stopped)
                await stopped.StopAsync();
            else
                await ((Task)Task.WhenAny(thinking.Select(racer => racer.Settled)).WaitAsync(WatchInterval, time, cancellationToken))
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private bool MustStop(Racer racer) => racer.State switch
    {
        RacerState.Thinking => (idle.IsAnyLost(racer.Replicas) || IsInTheWay(racer)) && racer.Settle(RacerState.Yielded),
        RacerState.Ended => false,
        RacerState.Failed => racer.Yields,
        _ => IsInTheWay(racer),
    };

    private bool IsInTheWay(Racer racer) => racer.Yields && (_whole.Model.Pool.Queue.Waiting > 0 || idle.AreWanted(racer.Replicas));

    /// <summary>Stops the others, and makes the winner's choice that of the answer.</summary>
    private async Task EndAsync(Racer winner, CancellationToken cancellationToken)
    {
        var losers = _racers.FindAll(racer => racer != winner);
        winner.EndLoan();
        await Task.WhenAll(losers.Select(racer => racer.StopAsync()));
        completion.Exchange(winner.Completion);
        completion.Discarded = (losers.Sum(racer => completion.PromptTokensOf(racer.Choice)), losers.Sum(racer => racer.Choice.TokenCount));
        foreach (var loser in losers)
        {
            if (loser.Writing.Exception?.InnerException is { } fault && !IsExpected(fault))
                LogFailed(fault);
            // Only the winner's server will have the answer too, so the next turn belongs there.
            if (loser.Replicas is [{ Channel: ServerReplica server }] && ServerRequests.PrefixesOf(_whole.Plan.ForServers![0]) is [.., var prompt])
                server.Pace.Forget(prompt);
        }
        if (losers.Count == 0)
            await TellAloneAsync(_whole, RaceRules.NoIdleReplica, sink, cancellationToken);
        else
            await TellAsync(new(winner.State == RacerState.Ended ? "won" : "first", _racers.ConvertAll(racer => racer.Report(racer == winner))), cancellationToken);
    }

    private static bool IsExpected(Exception fault) => fault is ApiException or NoExpertException or ContextLengthException;

    /// <summary>A client that has not asked for a race needs no excuse.</summary>
    public static ValueTask TellAloneAsync(AnswerRun run, string reason, IAnswerSink sink, CancellationToken cancellationToken) =>
        run.Plan.Settings.Race is null ? default
            : sink.WriteAsync(new AnswerEvent.Noted(Note, new RaceReport("alone", []) { Reason = reason }.ToJson()), cancellationToken);

    private ValueTask TellAsync(RaceReport report, CancellationToken cancellationToken) =>
        sink.WriteAsync(new AnswerEvent.Noted(Note, report.ToJson()), cancellationToken);

    [LoggerMessage(LogLevel.Error, "A sample of a race failed")]
    private partial void LogFailed(Exception fault);
}
