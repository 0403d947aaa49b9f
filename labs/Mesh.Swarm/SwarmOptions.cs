namespace Mesh.Swarm;

/// <summary>The size and the pace of a swarm. The learner and all units need the same.</summary>
public sealed record SwarmOptions
{
    /// <summary>The most agents that one question may go to: their names must fit into the note of an advice.</summary>
    public const int MostAsked = 32;

    /// <summary>Learners at the start. 1 to <c>MaxLearners</c>.</summary>
    public int Founders { get; init; } = 8;

    /// <summary>Beyond this, a new learner replaces the least fit. 2 to 1000000.</summary>
    public int MaxLearners { get; init; } = 16;

    /// <summary>Learners asked per question. 1 to 32.</summary>
    /// <remarks>Disuse never leaves fewer.</remarks>
    public int Asked { get; init; } = 8;

    /// <summary>Training examples after which a learner divides.</summary>
    public int DivideAt { get; init; } = 200;

    /// <summary>Removes a learner that got no example while the average got this many.</summary>
    public int DisuseAt { get; init; } = 100;

    /// <summary>Memory shards. Lowering it loses memories. 1 to 256.</summary>
    public int Shards { get; init; } = 4;

    /// <summary>Shards that hold each memory. 1 to 3.</summary>
    /// <remarks>One is enough where the store keeps copies of its own.</remarks>
    public int Copies { get; init; } = 3;

    /// <summary>Memories per shard. 1 to 100000.</summary>
    public int MaxMemories { get; init; } = 8192;

    /// <summary>Maximum age of a memory. Up to 10 years.</summary>
    /// <remarks>Measured against the newest training example. Memories of an unfit learner go sooner.</remarks>
    public TimeSpan MemoryLife { get; init; } = TimeSpan.FromDays(180);

    /// <summary>Whether a memory may hold a text. No setting: a router keeps no texts.</summary>
    public bool KeepsTexts { get; init; }

    /// <summary>Advice leaves out the units that have not answered by then. At most a minute. No setting: a router derives it from its own wait.</summary>
    public TimeSpan AdviceDeadline { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Timeout of a call in the swarm. Up to 10 min.</summary>
    public TimeSpan CallDeadline { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Random seed.</summary>
    /// <remarks>Decides the founders and which learners are asked.</remarks>
    public int Seed { get; init; } = 1;

    /// <exception cref="ArgumentException">Names every option that is out of range.</exception>
    public SwarmOptions Checked()
    {
        List<string> faults = [];
        Within(nameof(Founders), Founders, 1, MaxLearners);
        Within(nameof(MaxLearners), MaxLearners, 2, 1_000_000);
        Within(nameof(Asked), Asked, 1, MostAsked);
        Within(nameof(DivideAt), DivideAt, 1, int.MaxValue);
        Within(nameof(DisuseAt), DisuseAt, 1, int.MaxValue);
        Within(nameof(Shards), Shards, 1, 256);
        Within(nameof(Copies), Copies, 1, 3);
        Within(nameof(MaxMemories), MaxMemories, 1, 100_000);
        Within(nameof(MemoryLife), MemoryLife, TimeSpan.FromSeconds(1), TimeSpan.FromDays(3653));
        Within(nameof(AdviceDeadline), AdviceDeadline, TimeSpan.FromMilliseconds(1), TimeSpan.FromMinutes(1));
        Within(nameof(CallDeadline), CallDeadline, TimeSpan.FromMilliseconds(1), TimeSpan.FromMinutes(10));
        return faults.Count == 0 ? this : throw new ArgumentException(string.Join(' ', faults));

        void Within<T>(string name, T value, T least, T most) where T : IComparable<T>
        {
            if (value.CompareTo(least) < 0 || value.CompareTo(most) > 0)
                faults.Add($"{name} must be from {least} to {most}, not {value}.");
        }
    }
}
