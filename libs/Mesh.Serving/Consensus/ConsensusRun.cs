using System.Runtime.ExceptionServices;
using Mesh.Contracts.Requests;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Mesh.Serving.Results;
using Microsoft.Extensions.Logging;

namespace Mesh.Serving.Consensus;

/// <summary>Asks all members at the same time, and stops them when the outcome is certain.</summary>
/// <param name="answer">See <see cref="MemberRun.Start"/>.</param>
internal sealed partial class ConsensusRun(ConsensusPlan plan, Func<MemberRun, CancellationToken, Task> answer, ILogger log)
{
    private readonly ResultReader _reader = new(plan.Question);
    private readonly List<MemberRun> _started = [];
    private readonly decimal[] _weights = [.. plan.Members.Select(member => member.Weight)];
    private readonly Ballot?[] _ballots = new Ballot?[plan.Members.Count];

    /// <summary>The numbers of the members whose ballots may still come.</summary>
    private readonly List<int> _pending = [.. Enumerable.Range(0, plan.Members.Count)];
    private readonly MemberRun[] _members = new MemberRun[plan.Members.Count];

    /// <exception cref="ApiException">The mesh was halted, or all members have failed. Then it is the error of the best one.</exception>
    public async Task<(Completion Winner, ConsensusReport Report)> RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            var tally = await PollAsync(untilDisagreement: plan.Escalation is not null, cancellationToken);
            var larger = tally is { IsSplit: true } && plan.Escalation is { } escalation ? Start(escalation, cancellationToken) : null;
            if (larger is not null)
            {
                await larger.Voted;
                Check(larger, cancellationToken);
                if (larger.Ballot is null)
                    tally = await PollAsync(untilDisagreement: false, cancellationToken);
            }
            if (tally is null)
                ExceptionDispatchInfo.Throw(_members[Array.IndexOf(_weights, _weights.Max())].Fault!);

            var winner = larger is { Ballot: not null } ? larger : _members[tally.Winner];
            var (completion, asked) = (winner.Completion!, plan.Asked.Settings);
            completion.Settings = completion.Settings with { Model = asked.Model, Stream = asked.Stream };
            completion.IsOfAnyFamily = plan.IsOfAnyFamily;
            return (completion, ReportOf(tally, winner, larger));
        }
        finally
        {
            await Task.WhenAll(_started.Select(member => member.StopAsync()));
            _started.ForEach(member => member.Dispose());
        }
    }

    /// <summary>Asks the pending members, and stops those that are not needed.</summary>
    /// <returns>Null: all have failed.</returns>
    private async Task<Tally?> PollAsync(bool untilDisagreement, CancellationToken cancellationToken)
    {
        foreach (var i in IsDecided() ? [] : _pending)
            _members[i] = Start(plan.Members[i].Request, cancellationToken);
        while (!IsDecided())
        {
            await Task.WhenAny(_pending.Select(i => _members[i].Voted));
            foreach (var i in _pending.FindAll(i => _members[i].Voted.IsCompleted))
            {
                Check(_members[i], cancellationToken);
                _ballots[i] = _members[i].Ballot?.With(plan.AreSamples ? _members[i].ThoughtTokens : 0);
                _pending.Remove(i);
            }
        }
        await Task.WhenAll(_pending.Select(i => _members[i].StopAsync()));
        return Tally.Of(_ballots, _weights);

        bool IsDecided() => _pending.Count == 0 || Tally.IsOpenText(_ballots, _weights)
            || (untilDisagreement ? Tally.Of(_ballots, _weights) is { IsSplit: true } : Tally.IsCertain(_ballots, _weights, _pending, LeastThought));

        int LeastThought(int i) => Array.Exists(_ballots, ballot => ballot is { Thought: > 0 }) ? Math.Max(1, _members[i].ThoughtTokens) : 0;
    }

    private MemberRun Start(AnswerRequest request, CancellationToken cancellationToken)
    {
        var member = new MemberRun(request, cancellationToken);
        _started.Add(member);
        member.Start(answer, _reader);
        return member;
    }

    /// <summary>A halt ends the whole request. Any other failure only costs the member its vote.</summary>
    private void Check(MemberRun member, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (_started.Exists(one => one.Completion is { Halted.IsCancellationRequested: true }))
            throw ApiErrors.Halted();
        if (member.Fault is not (null or ApiException))
            LogFailed(member.Fault, member.Request.Settings.Model);
    }

    private ConsensusReport ReportOf(Tally tally, MemberRun winner, MemberRun? larger)
    {
        var outcome = winner == larger ? "escalated" : tally.Agreement is null ? "not_compared" : tally.IsSplit ? "disagreed" : "agreed";
        var (agreement, result) = (tally.Agreement is { } share ? Math.Round(share, 3) : (double?)null, winner.Ballot!.Result);
        return new(outcome, agreement, Shown(result), winner.Request.Settings.Model, [.. _members.Select((member, i) => Row(member, _ballots[i], _weights[i]))])
        {
            Escalation = larger is null ? null : Row(larger, larger.Ballot, 0),
        };

        string? Shown(AnswerResult? one) => one?.ShownAmong(_ballots.Append(larger?.Ballot).Select(ballot => ballot?.Result));

        MemberReport Row(MemberRun member, Ballot? ballot, decimal weight) => new(
            member.Request.Settings.Model, weight, ballot is not null ? "answered" : member.Fault is null ? "stopped" : "failed",
            Shown(ballot?.Result), member.Completion?.CompletionTokens ?? 0, Chosen: member == winner)
        {
            Error = member.Fault is null ? null : (member.Fault as ApiException ?? ApiErrors.Internal()).Message,
        };
    }

    [LoggerMessage(LogLevel.Error, "Member {Model} of a consensus failed")]
    private partial void LogFailed(Exception fault, string model);
}
