using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;

namespace Expert.Worker.Tunnels;

/// <summary>Makes what a machine says of an expert safe to pass on: no sum overflows with its numbers, and it cannot claim another machine's memory.</summary>
internal static class MachineStatus
{
    private const long MostBytes = 1L << 46, MostBytesPerToken = 1L << 28;
    private const int MostTokens = 1 << 24, MostCount = 1 << 16, MostReasonLength = 2000;
    private const float MostSpeed = 1e7f;
    private static readonly TimeSpan LongestKeepAlive = TimeSpan.FromDays(3650);

    public static ExpertStatus Clean(ExpertStatus told, string machine) => new()
    {
        Id = told.Id,
        State = told switch
        {
            { State: ExpertState.Refused } or { State: ExpertState.Ready or ExpertState.Draining, Model: not null } => told.State,
            { State: ExpertState.Unloaded, Model: not null, Memory: not null } => told.State,
            _ => ExpertState.Loading,
        },
        Reason = told.Reason is { Length: > MostReasonLength } reason ? reason[..MostReasonLength] : told.Reason,
        Progress = Clamp(told.Progress, 1),
        Model = told.Model is { } card ? Clean(card, machine) : null,
        ActiveSessions = Math.Clamp(told.ActiveSessions, 0, MostCount),
        Speed = told.Speed is { } speed
            ? new(Clamp(speed.TokensPerSecond, MostSpeed), Clamp(speed.PromptTokensPerSecond, MostSpeed), Math.Clamp(speed.Threads, 0, MostCount))
            : null,
        Memory = told.Memory is { } memory ? new(MachineModel.Of(machine), Math.Clamp(memory.BudgetBytes, 1, MostBytes)) : null,
        UsedBytes = Math.Clamp(told.UsedBytes, 0, MostBytes),
        KeepAlive = told.KeepAlive < TimeSpan.Zero || told.KeepAlive > LongestKeepAlive ? Timeout.InfiniteTimeSpan : told.KeepAlive,
    };

    /// <summary>A path on somebody else's machine is nobody's business here.</summary>
    private static ModelCard Clean(ModelCard card, string machine) => card with
    {
        ModelPath = MachineModel.Of(machine),
        Weights = card.Weights is { } weights ? weights with { Bytes = Math.Clamp(Math.Min(weights.Bytes, card.MemoryBytes), 0, MostBytes) } : null,
        VocabularySize = Math.Clamp(card.VocabularySize, 1, StepLimits.Vocabulary),
        ContextLength = Math.Clamp(card.ContextLength, 1, StepLimits.Tokens),
        Parameters = Math.Clamp(card.Parameters, 0, MostBytes),
        MemoryBytes = Math.Clamp(card.MemoryBytes, 0, MostBytes),
        ReservedTokens = Math.Clamp(card.ReservedTokens, 0, MostTokens),
        BytesPerToken = Math.Clamp(card.BytesPerToken, 0, MostBytesPerToken),
        TokensPerSecond = Clamp(card.TokensPerSecond, MostSpeed),
        PromptTokensPerSecond = Clamp(card.PromptTokensPerSecond, MostSpeed),
        Threads = Math.Clamp(card.Threads, 0, MostCount),
        DraftCost = Clamp(card.DraftCost, 1),
    };

    /// <summary>NaN counts as 0.</summary>
    private static float Clamp(float value, float most) => value > 0 ? Math.Min(value, most) : 0;
}
