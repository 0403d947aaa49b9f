using Mesh.Contracts.Experts;
using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;
using Mesh.Ensemble.Mixing;
using Microsoft.Extensions.Logging;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>Gathers a round's answers until there are enough of them: looks at each, and asks again where that helps.</summary>
internal sealed partial class Collecting(
    SessionRouting routing, Roster roster, Round round, Evidence evidence, Patience patience, Selection selection, Asking asking, Signal signal, ILogger logger)
{
    /// <summary>How often a replica that another could replace is looked at while it is awaited: its silence brings no signal.</summary>
    private static readonly TimeSpan SilenceInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Nobody is being asked who is likely to be there, and nobody could be.</summary>
    public bool IsStarving { get; private set; }

    /// <summary>While starving: when the oldest attempt under way began to reach one that was not there; <see cref="long.MaxValue"/> without any.</summary>
    public long OldestAttempt { get; private set; }

    /// <summary>Looks at what has come. Null: the token can be chosen. Else when to look again if nothing comes.</summary>
    public long? IsOver(long now)
    {
        IsStarving = false;
        foreach (var lane in roster.Lanes)
            if (lane.Part != RoundPart.None)
                Take(lane, now);
        var (voters, inTime, missing, doubtful, wake) = Count(now);
        if (voters == 0)
            return missing == doubtful ? Math.Min(wake, AskStandIns(now) ?? AskEverybody(now)) : wake;
        var mayEnd = inTime == 0 || (round.Number > 1 && voters >= routing.Options.K);
        return mayEnd && (missing == 0 || patience.MayGoWithout(roster.Lanes, voters, now)) ? null : wake;
    }

    /// <summary>Looks at the lane's step, if it has ended, and asks again whoever has lost its cache or its replica. A voter whose old step has only now ended gets the new question.</summary>
    public void Take(Lane lane, long now)
    {
        if (lane.State != LaneState.Asked || lane.Step.IsUnderWay)
            return;
        var isOld = lane.Round != round.Number;
        var again = lane.Take() ? Judge(lane, now) || (lane.State == LaneState.Dropped && roster.Move(lane, now)) : lane.HasMoved;
        if ((again || (lane.IsVoter && isOld)) && lane.FreeAt <= now)
            if (lane.IsVoter)
                asking.Vote(lane, now, extends: !HasVote());
            else
                asking.Ask(lane, now, extends: false);
    }

    /// <summary>What the end of a step says of the expert, and whether it may be mixed. True: the expert can be asked again at once, from where it says.</summary>
    private bool Judge(Lane lane, long now)
    {
        var (request, reply) = (lane.Request, lane.Reply);
        if (lane.Step.Failure is ImageException image)
        {
            // The same file would crash the encoder again, and that of every replica.
            lane.Drop(DropReason.Image, now);
            return roster.Lanes.Exists(static other => other.Admission == Admission.Listed) ? false : throw image;
        }
        if (lane.Step.Failure is { } failure)
        {
            var reason = failure is OperationCanceledException ? DropReason.Lost : failure is ExpertUnreachableException ? DropReason.Unreachable : DropReason.Failed;
            if (reason == DropReason.Failed)
                LogFailure(logger, lane.Peer.Id, failure);
            lane.Drop(reason, now);
            return false;
        }
        var elapsed = lane.Step.Elapsed;
        EnsembleMetrics.OnStep(lane.Peer.Id, elapsed, reply.WireBytes);
        lane.Span?.OnAnswered(elapsed, reply.WireBytes);
        var fault = reply.Session != request.Session ? "wrong-session"
            : reply.Turn != request.Turn ? "wrong-turn"
            : reply.Status == StepStatus.Ok ? AnswerCheck.Fault(request, reply, lane.Peer.Card.VocabularySize) ?? OnlyPadding(reply) : null;
        if (fault is not null)
        {
            lane.Drop(fault, now);
            LogBadAnswer(logger, lane.Peer.Id, request.Session, fault);
            return false;
        }
        if (reply.Status == StepStatus.Ok)
        {
            var (load, compute) = (lane.Peer.Load, TimeSpan.FromMicroseconds(reply.ComputeMicroseconds));
            // The last step of a crowd has waited for sessions that are gone when it ends.
            var others = Math.Max(lane.Step.Others, load.AllSessions - 1);
            // The time of an encoder says nothing of the next prompt, and a line may have rested.
            if (ImageCells.End(request.Tokens) <= reply.Cached && !request.Scope.IsBatch)
                lane.Pace.Record(asking.WorkOf(lane), elapsed, compute, load.Outstanding == 0, others);
            lane.Answer(round.Number);
            // The prompt's scores wait for the end of the first round, when its mixture is known.
            if (round.Number > 1)
                evidence.Observe(lane);
            return false;
        }
        // It must not count as a failure of the replica, which would send people's conversations elsewhere.
        if (reply.Status == StepStatus.Busy && request.Scope.IsSpare && !lane.Peer.IsUntrusted)
            throw ApiErrors.NoRoom();
        if (reply.Status == StepStatus.Busy && request.Scope.IsBatch)
            throw ApiErrors.Busy("Other requests need the model's machine.", TimeSpan.Zero, isBackground: true);
        if (reply.Status == StepStatus.Busy && !request.Scope.IsBackground)
            roster.OnCrowded();
        var isBehind = reply.Status == StepStatus.NeedFrom && reply.NeedFrom >= 0 && reply.NeedFrom < request.Position;
        if (isBehind && lane.Miss(reply.NeedFrom))
            return true;
        lane.Drop(reply.Status switch
        {
            StepStatus.NeedFrom => isBehind ? DropReason.CacheLost : DropReason.BadNeedFrom,
            StepStatus.ContextFull => DropReason.ContextFull,
            StepStatus.Busy => DropReason.Busy,
            StepStatus.Loading => DropReason.Loading,
            StepStatus.Refused => DropReason.Refused,
            _ => DropReason.Failed,
        }, now);
        return false;
    }

    /// <summary>Only listed tokens are drawn, so each distribution must list one that may be.</summary>
    private string? OnlyPadding(StepReply reply)
    {
        foreach (var distribution in reply.Distributions)
            if (distribution.Ids is [var lowest, ..] && lowest >= roster.VocabularySize)
                return DropReason.OnlyPadding;
        return null;
    }

    /// <summary>Who has answered, who still may, before the deadline or at all, and when to look again if nothing happens.</summary>
    private (int Voters, int InTime, int Missing, int Doubtful, long Wake) Count(long now)
    {
        var (voters, inTime, missing, doubtful, wake) = (0, 0, 0, 0, long.MaxValue);
        foreach (var lane in roster.Lanes)
        {
            var limit = IsLoneChain(lane) ? long.MaxValue : lane.HardLimit;
            if (lane.MayAnswer && lane.Step.IsUnderWay && now >= limit)
                lane.GiveUp();
            if (round.IsPutOff(lane, now))
                if (lane.FreeAt <= now)
                    asking.Ask(lane, now, extends: false);
                else
                    wake = Math.Min(wake, lane.FreeAt);
            if (lane is { IsVoter: true, HasAnswered: true })
                voters++;
            if (!round.IsMissing(lane, now))
                continue;
            missing++;
            if (lane.IsDoubtful(now))
                doubtful++;
            if (lane.State == LaneState.Asked)
                wake = Math.Min(wake, lane.Seat.HasChoice ? Math.Min(limit, now + SilenceInterval.Ticks) : limit);
            if (!lane.IsVoter || lane.Round != round.Number || now >= lane.Deadline)
                continue;
            inTime++;
            // A lone expert is awaited anyway, and a timer that fires takes a core from it.
            if (roster.Lanes.Count > 1)
                wake = Math.Min(wake, lane.Deadline);
        }
        return (voters, inTime, missing, doubtful, wake);
    }

    /// <summary>None of the voters is likely to answer: the next best take over. Returns when to look again; null where there are none.</summary>
    private long? AskStandIns(long now)
    {
        long? wake = null;
        if (selection.StandIns() is not { } lanes)
            return null;
        foreach (var lane in lanes)
        {
            lane.Disregard();
            lane.BecomeVoter();
            if (lane.FreeAt <= now)
                asking.Ask(lane, now, extends: true);
            // One that was still being asked may have answered long ago: no signal would come for it.
            signal.Set();
            wake = long.MaxValue;
        }
        return wake;
    }

    /// <summary>None of the voters is likely to answer: now everyone is one. Returns when to look again.</summary>
    private long AskEverybody(long now)
    {
        (IsStarving, OldestAttempt, var wake) = (true, long.MaxValue, long.MaxValue);
        foreach (var lane in roster.Lanes)
        {
            // One that is only to catch up answers without the drafts: it is asked anew then, as a voter.
            if (!lane.IsVoter)
                lane.Disregard();
            if (lane.MayAnswer && lane.Admission != Admission.Barred)
            {
                if (!lane.IsVoter)
                    signal.Set();
                lane.BecomeVoter();
            }
            else if (lane.FreeAt <= now)
            {
                lane.BecomeVoter();
                asking.Ask(lane, now, extends: true);
                wake = Math.Min(wake, lane.Deadline);
            }
            else
            {
                wake = Math.Min(wake, lane.FreeAt);
                continue;
            }
            if (lane.IsDoubtful(now))
                OldestAttempt = Math.Min(OldestAttempt, lane.Step.StartedAt);
            else
                IsStarving = false;
        }
        return wake;
    }

    /// <summary>A new stage can take any time to get its part. With nobody else to answer, the step waits as long as the worker shows signs of life.</summary>
    private bool IsLoneChain(Lane lane)
    {
        if (!lane.Peer.Card.IsSplit || lane.Seat.HasChoice)
            return false;
        foreach (var other in roster.Lanes)
            if (other != lane && other.Admission == Admission.Listed)
                return false;
        return true;
    }

    private bool HasVote() => roster.Lanes.Exists(static lane => lane is { IsVoter: true, HasAnswered: true });

    [LoggerMessage(EventId = 1, Level = LogLevel.Warning, Message = "Dropped an answer of expert {Expert} in session {Session}: {Reason}.")]
    private static partial void LogBadAnswer(ILogger logger, ExpertId expert, SessionId session, string reason);

    [LoggerMessage(EventId = 2, Level = LogLevel.Warning, Message = "A step of expert {Expert} failed.")]
    private static partial void LogFailure(ILogger logger, ExpertId expert, Exception failure);
}

/// <summary>Why an answer is not part of a token. What <see cref="Mixing.AnswerCheck"/> finds comes in its own words.</summary>
internal static class DropReason
{
    public const string Late = "late";
    public const string Lost = "lost";
    public const string Unreachable = "unreachable";
    public const string Failed = "failed";
    public const string Busy = "busy";
    public const string Loading = "loading";
    public const string Refused = "refused";
    public const string ContextFull = "context-full";
    public const string CacheLost = "cache-lost";
    public const string Image = "image";
    public const string Surplus = "surplus";
    public const string BadNeedFrom = "bad-need-from";
    public const string OnlyPadding = "only-padding";
}
