namespace Mesh.Features.Detached;

/// <summary>What answers may take while nobody reads them.</summary>
public sealed record AnswerLimits
{
    /// <summary>Of one user at one router.</summary>
    public int MaxRunning { get; init; } = 16;

    public TimeSpan MaxDuration { get; init; } = TimeSpan.FromHours(6);

    /// <summary>The console's events have over 1 KiB for each token.</summary>
    public long MaxAnswerBytes { get; init; } = 64 << 20;

    /// <summary>In the store, and again in a router's memory.</summary>
    public long MaxUserBytes { get; init; } = 256 << 20;

    /// <inheritdoc cref="MaxUserBytes"/>
    public int MaxUserAnswers { get; init; } = 1000;

    public long MaxMemoryBytes { get; init; } = 512 << 20;

    public long MaxStoreBytes { get; init; } = 2L << 30;

    public int MaxStoreAnswers { get; init; } = 100_000;

    /// <summary>After an answer's end. It covers a weekend.</summary>
    public TimeSpan Retention { get; init; } = TimeSpan.FromDays(3);

    /// <summary>An answer has failed when its router has not written for so long.</summary>
    public TimeSpan ClaimLifetime { get; init; } = TimeSpan.FromSeconds(15);
}
