namespace Mesh.Swarm;

/// <summary>The size and the pace of a swarm. The learner and all units need the same.</summary>
public sealed record SwarmOptions
{
    /// <summary>The most agents that one question may go to: their names must fit into the note of an advice.</summary>
    public const int MostAsked = 32;

    /// <summary>Agents at the start, 1 to <see cref="MostAgents"/>.</summary>
    public int Founders { get; init; } = 8;

    /// <summary>Places for agents, 2 to 1,000,000. When all are taken, a child takes the place of the least fit agent.</summary>
    public int MostAgents { get; init; } = 16;

    /// <summary>Agents that are asked for one question, 1 to 32. Disuse never leaves fewer.</summary>
    public int Asked { get; init; } = 8;

    /// <summary>An agent divides each time it has learned so many lessons, 1 or more.</summary>
    public int DivideAt { get; init; } = 200;

    /// <summary>An agent dies if it had no lesson while the average agent had so many, 1 or more.</summary>
    public int DisuseAt { get; init; } = 100;

    /// <summary>Shards of memories, 1 to 256. The number may be raised later; lowering it leaves memories behind.</summary>
    public int Shards { get; init; } = 4;

    /// <summary>Shards that keep each memory, 1 to 3. One is enough where the store has copies of its own.</summary>
    public int Copies { get; init; } = 3;

    /// <summary>Memories in one shard, 1 to 100,000.</summary>
    public int MostMemories { get; init; } = 8192;

    /// <summary>A memory is collected when a lesson comes that is so much newer; one of an unfit agent sooner. At most 10 years.</summary>
    public TimeSpan MemoryLife { get; init; } = TimeSpan.FromDays(180);

    /// <summary>Whether a memory may hold a text. No setting: a router keeps no texts.</summary>
    public bool KeepsTexts { get; init; }

    /// <summary>Advice leaves out the units that have not answered by then. At most a minute. No setting: a router derives it from its own wait.</summary>
    public TimeSpan AdviceDeadline { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>A call of a unit is cancelled after this time. At most 10 minutes.</summary>
    public TimeSpan CallDeadline { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Decides the founders and which agents are asked.</summary>
    public int Seed { get; init; } = 1;

    /// <exception cref="ArgumentException">Names every option that is out of range.</exception>
    public SwarmOptions Checked()
    {
        List<string> faults = [];
        Within(nameof(Founders), Founders, 1, MostAgents);
        Within(nameof(MostAgents), MostAgents, 2, 1_000_000);
        Within(nameof(Asked), Asked, 1, MostAsked);
        Within(nameof(DivideAt), DivideAt, 1, int.MaxValue);
        Within(nameof(DisuseAt), DisuseAt, 1, int.MaxValue);
        Within(nameof(Shards), Shards, 1, 256);
        Within(nameof(Copies), Copies, 1, 3);
        Within(nameof(MostMemories), MostMemories, 1, 100_000);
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
