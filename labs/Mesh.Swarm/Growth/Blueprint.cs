namespace Mesh.Swarm.Growth;

/// <summary>The numbers of the project's founding blueprint, followed to a swarm of any size. Units are bytes, watts, joules and seconds.</summary>
/// <param name="Agents">At least <see cref="Founders"/>.</param>
/// <param name="Built">A measured swarm, for what the blueprint does not say.</param>
public sealed record Blueprint(double Agents, SwarmCosts Built)
{
    public const double WeightBytes = 2048, MemoryBytes = 2048, AgentWatts = 1e-9, Hertz = 1e6, Parameters = 100_000, Founders = 100, Asked = 8, DivideAt = 10_000;

    /// <summary>An assumption: a million questions a second, each with a thumb.</summary>
    public const double QuestionsPerSecond = 1e6;

    /// <summary>A multiplication and an addition of 32-bit floats at 45 nm, after Horowitz: https://pmc.ncbi.nlm.nih.gov/articles/PMC8934428/table/T3/.</summary>
    public const double ChipJoulesPerOperation = 3.7e-12 + 0.9e-12;

    public const double BitsPerParameter = 8 * WeightBytes / Parameters;

    /// <summary>With one multiply-add in a cycle.</summary>
    public const double JoulesPerOperation = AgentWatts / Hertz;

    /// <summary>Each parameter is used once, and the agents work side by side.</summary>
    public const double SecondsPerQuestion = Parameters / Hertz;

    /// <summary>The same for the operations of the agent that was built.</summary>
    public double BuiltSecondsPerQuestion => Built.QuestionOperations / Asked / Hertz;

    public double Bytes => Agents * (WeightBytes + MemoryBytes);

    public double BuiltBytes => Agents * Built.AgentBytes;

    public double Watts => Agents * AgentWatts;

    /// <summary>If all agents compute all the time.</summary>
    public double ChipWatts => Agents * Hertz * ChipJoulesPerOperation;

    public double Doublings => Math.Log2(Agents / Founders);

    /// <summary>Until the average agent has divided once.</summary>
    public double QuestionsPerGeneration => Agents * DivideAt / Asked;

    /// <summary>From the founders to this size, if nobody dies. Each child costs the same number of questions.</summary>
    public double QuestionsToGrow => (Agents - Founders) * DivideAt / Asked;

    public double SecondsPerGeneration => QuestionsPerGeneration / QuestionsPerSecond;

    /// <summary>From one question to an agent until its next.</summary>
    public double IdleSeconds => Agents / Asked / QuestionsPerSecond;

    public double BrokerBytes => Agents * Built.BrokerBytes / Built.Agents;

    /// <summary>The one broker takes a report for each lesson, one at a time.</summary>
    public double BrokerSecondsPerGeneration => QuestionsPerGeneration * Built.Report.Time.TotalSeconds;
}
