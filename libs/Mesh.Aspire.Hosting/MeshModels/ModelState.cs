namespace Aspire.Hosting.MeshModels;

/// <summary>What the dashboard shows of a model. Aspire's waiters know only its own texts, so the cause stands apart.</summary>
/// <param name="Detail">A sentence for the log.</param>
internal sealed record ModelState(string Text, string? Style, string? Detail = null)
{
    private static readonly string Info = KnownResourceStateStyles.Info;

    public static ModelState Waiting { get; } = new(KnownResourceStates.Waiting, Info);

    public static ModelState Starting { get; } = new(KnownResourceStates.Starting, Info);

    public static ModelState Loading { get; } = new("Loading", Info, "Loading the model.");

    public static ModelState Running { get; } = new(KnownResourceStates.Running, KnownResourceStateStyles.Success, "The model can answer.");

    public bool IsFault => Style == KnownResourceStateStyles.Error || Style == KnownResourceStateStyles.Warn;

    public static ModelState Failed(string cause) => new(KnownResourceStates.FailedToStart, KnownResourceStateStyles.Error, cause);

    /// <summary>It may pass without anybody's help.</summary>
    public static ModelState Unavailable(string text, string? cause) => new(text, KnownResourceStateStyles.Warn, cause);

    /// <param name="share">0 to 1.</param>
    public static ModelState Downloading(double share) => new($"Downloading {(int)(100 * share)}%", Info);

    /// <param name="wasRunning">Then a load is no news: requests wait for it.</param>
    public static ModelState Of(Expert expert, bool wasRunning) => expert switch
    {
        { State: "ready" or "connected" } or { State: "unloaded", Model: not null } => Running,
        { State: "refused" } => Failed(expert.Reason ?? "The mesh refused the model."),
        { State: "loading", Model: not null } when wasRunning => Running,
        { State: "loading", Model: null, Progress: > 0 } => Downloading(expert.Progress),
        { State: "loading" or "unknown" or "unloaded" } => Loading with { Detail = expert.Reason ?? Loading.Detail },
        _ => Unavailable(char.ToUpperInvariant(expert.State[0]) + expert.State[1..], expert.Reason),
    };
}
