using Mesh.Contracts.Experts;
using Mesh.Contracts.Records;

namespace Mesh.Features.Requests.Measuring;

/// <param name="Load">Differs for each load of the replica.</param>
public readonly record struct PromptReader(ExpertId Expert, ExpertId Replica, long Load, bool IsRecurrent = false);

/// <summary>Explains a cache miss by the prompts that came before. It is bounded, and only in RAM. Safe for concurrent use.</summary>
public sealed class PromptHistory(TimeProvider time)
{
    private const int MaxBytes = 4 << 20, MaxPrompts = 2048, MaxOfScope = 128;

    /// <summary>So many prompts with the longest common start are searched for moved text.</summary>
    private const int MaxSearched = 24;

    /// <summary>Tokens. The edges of a moved text are not recognized, so this is what remains of about 100.</summary>
    private const int MinMoved = 72;

    /// <summary>Tokens. A template may write the end of a prompt in another way once the answer follows it.</summary>
    private const int Slack = 2 * PromptPrint.Step;

    /// <summary>Tokens that a clock or an id takes at most.</summary>
    private const int Near = 64;

    private static readonly TimeSpan MaxAge = TimeSpan.FromDays(1);

    private readonly List<Seen> _seen = [];
    private long _bytes;

    /// <summary>Also remembers the prompt.</summary>
    /// <param name="scope">The caller and the model. Prompts of other scopes play no part.</param>
    /// <param name="cached">The tokens that all readers had.</param>
    /// <param name="arrived">A timestamp. No cache could have had a prompt that was still being answered then.</param>
    public CacheMiss? Explain(string scope, PromptPrint prompt, int cached, PromptReader[] readers, long arrived)
    {
        List<Seen> own;
        lock (_seen)
            own = _seen.FindAll(one => one.Scope == scope && one.At <= arrived && time.GetElapsedTime(one.At, arrived) < MaxAge);
        // A few equal digits of a clock must not decide which are searched.
        Match[] matches =
            [.. own.Select(one => new Match(one, prompt.CommonStart(one.Prompt))).Reverse().OrderByDescending(m => m.Common / Near)];
        var best = matches.MaxBy(match => match.Common);
        var goesOn = matches.Any(match => match.IsWhole && match.Common >= best!.Common - Slack && match.Common > Near)
            || matches.Any(match => prompt.Continues(match.Seen.Prompt));
        var (changed, editedAt) = best is null || goesOn ? default : FindChange(prompt, Math.Max(cached, best.Common), matches);
        var lost = best is null ? null : FindLoss(best, prompt, cached, readers);
        Remember(
            new(scope, prompt, readers, time.GetTimestamp(), editedAt),
            [.. matches.Where(match => match.IsWhole || prompt.Continues(match.Seen.Prompt)).Select(match => match.Seen)]);
        return changed?.RereadTokens > (lost?.RereadTokens ?? 0) ? changed
            : lost ?? (best is { IsWhole: true } || 2 * cached >= prompt.Length ? null : new(MissReason.New));
    }

    private static (CacheMiss? Miss, int? EditedAt) FindChange(PromptPrint prompt, int from, Match[] matches)
    {
        var (miss, editedAt, buffer) = (default(CacheMiss), default(int?), new Dictionary<uint, int>());
        foreach (var (earlier, common) in matches.Take(MaxSearched))
        {
            var rest = Math.Min(prompt.Length - from, earlier.Prompt.Length - common);
            if (rest < MinMoved || rest < miss?.RereadTokens + Near)
                continue;
            var (moved, first) = prompt.FindMoved(earlier.Prompt, from, buffer);
            if (moved < MinMoved || (2 * moved < rest && first > common + Near))
                continue;
            // A person edits a message once or twice. A clock in it changes the same place with each request.
            var isEdit = prompt.Edits(earlier.Prompt);
            var edits = matches.Count(match => match.Seen.EditedAt - common is >= -Slack and <= Slack);
            editedAt ??= isEdit ? common : null;
            if (moved > (miss?.RereadTokens ?? 0) && (!isEdit || edits > 1))
                miss = new(MissReason.StartChanged, moved, common);
        }
        return (miss, editedAt);
    }

    private static CacheMiss? FindLoss(Match match, PromptPrint prompt, int cached, PromptReader[] readers)
    {
        var (before, isNextTurn) = (match.Seen.Readers, match.IsWhole || prompt.Continues(match.Seen.Prompt));
        var reread = Math.Min(match.Common, prompt.Length - 1) - cached;
        if (reread < (isNextTurn ? 2 * Slack : Near))
            return null;
        if (readers.Any(now => before.All(one => one.Expert != now.Expert)))
            return new(MissReason.New);
        if (readers.Any(now => before.All(one => one.Replica != now.Replica)))
            return new(MissReason.OtherMachine, reread);
        if (readers.Except(before).Any())
            return new(MissReason.Unloaded, reread);
        // A cache that has lost nothing may still read some again: from a checkpoint on, or for the scores that a mix needs.
        return (isNextTurn && readers.Length == 1) || (reread > cached && (isNextTurn || readers is [{ IsRecurrent: false }]))
            ? new(MissReason.Evicted, reread)
            : null;
    }

    /// <param name="outdated">The earlier turns of its conversation.</param>
    private void Remember(Seen prompt, List<Seen> outdated)
    {
        lock (_seen)
        {
            outdated.ForEach(Forget);
            if (_seen.FindAll(one => one.Scope == prompt.Scope) is { Count: >= MaxOfScope } own)
                Forget(own[0]);
            _seen.Add(prompt);
            _bytes += prompt.Prompt.Bytes;
            while (_seen.Count > MaxPrompts || _bytes > MaxBytes)
                Forget(_seen[0]);
        }

        void Forget(Seen one) => _bytes -= _seen.RemoveAll(other => ReferenceEquals(one, other)) * one.Prompt.Bytes;
    }

    /// <param name="EditedAt">Where its last message differed from an earlier one with the same end.</param>
    private sealed record Seen(string Scope, PromptPrint Prompt, PromptReader[] Readers, long At, int? EditedAt);

    private sealed record Match(Seen Seen, int Common)
    {
        /// <summary>The new prompt begins with this one.</summary>
        public bool IsWhole => Common > Math.Max(Seen.Prompt.Length - Slack, Seen.Prompt.Length / 2);
    }
}
