using System.Globalization;
using System.Text;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Images;
using Mesh.Contracts.Steps;
using Mesh.Servers;

namespace Mesh.Tunnels;

/// <summary>Makes what a machine says of an expert safe to pass on: no sum overflows with its numbers, and it cannot claim another machine's memory.</summary>
public static class MachineStatus
{
    public const long MostBytes = 1L << 46;
    public const int MostCount = 1 << 16;
    private const long MostBytesPerToken = 1L << 28;
    private const int MostTokens = 1 << 24, MostReasonLength = 2000, MostLineLength = 1000, MostNameLength = 100, MostGpus = 16;
    private const int MaxKernelsLength = 32;
    private const float MostSpeed = 1e7f;
    private static readonly TimeSpan LongestKeepAlive = TimeSpan.FromDays(3650);

    public static ExpertStatus Clean(ExpertStatus told, string machine) => WithRest(told, machine, told.Server is { } listing
        ? ExpertStatus.OfServer(told.Id, Listings.Clean(listing)) with { ServerExamples = told.ServerExamples, Computer = told.Computer is { } computer ? Clean(computer) : null }
        : CleanModel(told, machine));

    /// <summary>A machine that goes on answering cannot claim to rest, and none can name another.</summary>
    private static ExpertStatus WithRest(ExpertStatus told, string machine, ExpertStatus clean) =>
        clean.State is ExpertState.Refused or ExpertState.Draining && Line(told.Rest, MostNameLength) is { } rest
            ? clean with { Rest = rest, Reason = ExpertStatus.RestOf(machine, rest) }
            : clean;

    private static ExpertStatus CleanModel(ExpertStatus told, string machine) => new()
    {
        Id = told.Id,
        State = told switch
        {
            { State: ExpertState.Refused } or { State: ExpertState.Ready or ExpertState.Draining, Model: not null } => told.State,
            { State: ExpertState.Unloaded, Model: not null, Memory: not null } => told.State,
            _ => ExpertState.Loading,
        },
        Reason = Line(told.Reason, MostReasonLength),
        IsTooLarge = told.IsTooLarge,
        TakesTuning = told.TakesTuning,
        NeedsReload = told.NeedsReload,
        AwaitsUnload = told.AwaitsUnload,
        Progress = Clamp(told.Progress, 1),
        Download = told.Download is { Failure: null } download
            ? new(Math.Clamp(download.Done, 0, MostBytes), Math.Clamp(download.Total, 0, MostBytes)) { Libraries = Line(download.Libraries, MostNameLength) }
            : null,
        Model = told.Model is { } card ? CleanCard(card, machine) : null,
        CacheInRam = told.CacheInRam,
        Processor = told.Processor is { Seconds: >= 0 and < MostBytes, OthersSeconds: >= 0 and < MostBytes } use ? use : null,
        ActiveSessions = Math.Clamp(told.ActiveSessions, 0, MostCount),
        Speed = told.Speed is { } speed
            ? new(Clamp(speed.TokensPerSecond, MostSpeed), Clamp(speed.PromptTokensPerSecond, MostSpeed), Math.Clamp(speed.Threads, 0, MostCount))
            : null,
        Memory = told.Memory is { } memory ? Clean(memory, machine) : null,
        Computer = told.Computer is { } computer ? Clean(computer) : null,
        UsedBytes = Math.Clamp(told.UsedBytes, 0, MostBytes),
        KeepAlive = told.KeepAlive < TimeSpan.Zero || told.KeepAlive > LongestKeepAlive ? Timeout.InfiniteTimeSpan : told.KeepAlive,
    };

    /// <summary>For the entry that stands for an own machine as a host of stages.</summary>
    public static ExpertStatus CleanHost(ExpertStatus told, string machine) => WithRest(told, machine, new()
    {
        Id = told.Id,
        State = ExpertState.Refused,
        HostsOnlyStages = true,
        TakesTuning = told.TakesTuning,
        Reason = "Its machine has no model of its own. It only hosts stages of split models.",
        Memory = told.Memory is { } memory ? Clean(memory, machine) : null,
        Computer = told.Computer is { } computer ? Clean(computer) : null,
        UsedBytes = Math.Clamp(told.UsedBytes, 0, MostBytes),
    });

    /// <summary>A path on somebody else's machine is nobody's business here.</summary>
    public static ModelCard CleanCard(ModelCard card, string machine) => card with
    {
        ModelPath = ModelSource.OnMachine(machine).ModelPath,
        Digest = card.Digest is { Length: 64 } digest && digest.All(char.IsAsciiHexDigit) ? digest.ToLowerInvariant() : null,
        Weights = card.Weights is { } weights ? weights with { Bytes = Math.Clamp(Math.Min(weights.Bytes, card.MemoryBytes), 0, MostBytes) } : null,
        VocabularySize = Math.Clamp(card.VocabularySize, 1, StepLimits.Vocabulary),
        ContextLength = Math.Clamp(card.ContextLength, 1, StepLimits.Tokens),
        Parameters = Math.Clamp(card.Parameters, 0, MostBytes),
        MemoryBytes = Math.Clamp(card.MemoryBytes, 0, MostBytes),
        WholeBytes = 0,
        OwnName = Line(card.OwnName, 2 * MostNameLength),
        GpuBytes = Math.Clamp(card.GpuBytes, 0, MostBytes),
        ReservedTokens = Math.Clamp(card.ReservedTokens, 0, MostTokens),
        BytesPerToken = Math.Clamp(card.BytesPerToken, 0, MostBytesPerToken),
        SmallCacheSaving = Math.Clamp(card.SmallCacheSaving, 0, MostBytesPerToken),
        TokensPerSecond = Clamp(card.TokensPerSecond, MostSpeed),
        PromptTokensPerSecond = Clamp(card.PromptTokensPerSecond, MostSpeed),
        Threads = Math.Clamp(card.Threads, 0, MostCount),
        Kernels = Line(card.Kernels, MaxKernelsLength),
        Sampling = card.Sampling?.Checked(card.VocabularySize),
        DraftCost = Clamp(card.DraftCost, 1),
        Offload = card.Offload is { } offload ? Clean(offload) : null,
        Projector = card.Projector is { Id.Length: > 0 and <= 64 } projector && projector.Id.All(char.IsAsciiHexDigit)
            ? new(projector.Id, Line(projector.Type, MostNameLength) ?? "unknown", Math.Clamp(projector.MemoryBytes, 0, MostBytes))
            {
                // The lowest counts for all replicas, so a machine could blur everybody's images.
                ImageTokens = projector.ImageTokens is { } tokens ? Math.Clamp(tokens, ImageTokenLimits.Cpu, ImageTokenLimits.Max) : null,
            }
            : null,
        ProjectorRefusal = Line(card.ProjectorRefusal, MostReasonLength),
    };

    private static MachineMemory Clean(MachineMemory memory, string machine)
    {
        var budget = Math.Clamp(memory.BudgetBytes, 1, MostBytes);
        return new(ModelSource.OnMachine(machine).ModelPath, budget, Math.Clamp(memory.GpuBytes, 0, budget));
    }

    private static Computer Clean(Computer computer) => new(
        Line(computer.Cpu, MostNameLength), Math.Clamp(computer.Cores, 0, MostCount), Math.Clamp(computer.MemoryBytes, 0, MostBytes),
        [.. (computer.Gpus ?? []).OfType<Gpu>().Take(MostGpus).Select(Clean)]);

    private static Gpu Clean(Gpu gpu) => new(
        Line(gpu.Name, MostNameLength) ?? "GPU", Line(gpu.Description, MostNameLength) ?? "GPU", Math.Clamp(gpu.TotalBytes, 0, MostBytes),
        Math.Clamp(gpu.BudgetBytes, 0, MostBytes), gpu.SharesMemory);

    private static Offload Clean(Offload offload)
    {
        var layers = Math.Clamp(offload.Layers, 1, MostCount);
        return offload.GpuLayers > 0
            ? new(Line(offload.Device) ?? "GPU", Math.Min(offload.GpuLayers, layers), layers, Math.Clamp(offload.GpuBytes, 0, MostBytes), Line(offload.Reason))
            {
                CpuExpertLayers = Math.Clamp(offload.CpuExpertLayers, 0, Math.Min(offload.GpuLayers, layers) - 1),
                CacheTokens = Math.Clamp(offload.CacheTokens, 0, MostTokens),
            }
            : new(Hardware.Cpu, 0, layers, 0, Line(offload.Reason));
    }

    /// <summary>One short line, without anything that would steer a terminal or turn the direction of writing. Null if nothing is left.</summary>
    public static string? Line(string? text, int most = MostLineLength)
    {
        var runes = (text ?? "").EnumerateRunes().Take(most).Select(rune => Rune.IsWhiteSpace(rune) ? new(' ') : rune)
            .Where(rune => Rune.GetUnicodeCategory(rune) is not (UnicodeCategory.Control or UnicodeCategory.Format));
        return string.Concat(runes).Trim() is { Length: > 0 } line ? line : null;
    }

    /// <summary>NaN counts as 0.</summary>
    private static float Clamp(float value, float most) => value > 0 ? Math.Min(value, most) : 0;
}
