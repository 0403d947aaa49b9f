using Mesh.Contracts.Steps;

namespace Mesh.Accounts.Usage;

/// <summary>
/// The tokens that users have paid for by reading ahead at this router, so that their questions do not pay for them again.
/// It keeps only hashes. Safe for concurrent use.
/// </summary>
public sealed class PrepaidPrompts(TimeProvider time)
{
    private const int MaxPrompts = 4096, MaxTokens = 32 << 20;

    /// <summary>Otherwise one day's budget could be saved up for the next.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromHours(1);

    private readonly List<Prompt> _prompts = [];

    /// <summary>A reading begins. Its question may come before <see cref="Settle"/>.</summary>
    public Prompt Begin(string user, ReadOnlySpan<int> tokens)
    {
        var prompt = new Prompt(user, PromptMarks.AllOf(tokens), tokens.Length, time.GetTimestamp());
        lock (_prompts)
        {
            _prompts.Add(prompt);
            while (_prompts.Count > MaxPrompts || _prompts.Sum(one => (long)one.Length) > MaxTokens)
                _prompts.RemoveAt(0);
        }
        return prompt;
    }

    /// <returns>The tokens that the reading pays for: those that it has computed, unless another reading or its question has paid.</returns>
    public int Settle(Prompt prompt, int cached, int processed)
    {
        lock (_prompts)
        {
            var paid = Of(prompt.User).Max(other => (int?)Math.Min(other.To, other.ReachIn(prompt.Marks))) ?? 0;
            (prompt.From, prompt.To, prompt.IsSettled) = (Math.Max(prompt.From, Math.Max(cached, paid)), processed, true);
            return Math.Max(0, prompt.To - prompt.From);
        }
    }

    /// <returns>The tokens of a question that are paid for. No later one gets them.</returns>
    public int Take(string user, ReadOnlySpan<int> tokens)
    {
        lock (_prompts)
        {
            if (Of(user) is not [_, ..] prompts)
                return 0;
            var (marks, taken) = (PromptMarks.AllOf(tokens), 0);
            foreach (var prompt in prompts)
            {
                var reach = prompt.ReachIn(marks);
                var part = Math.Clamp(Math.Min(reach, prompt.To) - prompt.From, 0, tokens.Length - taken);
                (prompt.From, taken) = (prompt.IsSettled ? prompt.From + part : Math.Max(prompt.From, reach), taken + part);
            }
            return taken;
        }
    }

    private List<Prompt> Of(string user)
    {
        var now = time.GetTimestamp();
        _prompts.RemoveAll(one => (one.IsSettled && one.From >= one.To) || time.GetElapsedTime(one.At, now) > Lifetime);
        return _prompts.FindAll(one => one.User == user);
    }

    /// <summary>Its tokens from <see cref="From"/> up to <see cref="To"/> are paid for, and no question has used them.</summary>
    public sealed class Prompt(string user, ulong[] marks, int length, long at)
    {
        internal string User => user;
        internal ulong[] Marks => marks;
        internal int Length => length;
        internal long At => at;
        internal int From { get; set; }
        internal int To { get; set; }
        internal bool IsSettled { get; set; }

        /// <summary>How many of its tokens another prompt has. One that adds to its last message has the template's last tokens too.</summary>
        internal int ReachIn(ulong[] other) =>
            marks.AsSpan().CommonPrefixLength(other) * PromptMarks.Block is var common && length - common > PromptMarks.OpenEnd ? common : length;
    }
}
