using Mesh.Contracts.Images;
using Mesh.Platform.Network;
using Microsoft.Extensions.Options;

namespace Mesh.Store.Settings;

/// <summary>What the router admits. Section <c>Mesh:Router</c>.</summary>
public sealed record RouterOptions
{
    public const string Section = "Mesh:Router";

    public const int SlotsPerReplica = 16, QueuedPerReplica = 512;

    /// <summary>Slots: completions that run at once. Default: 16 per replica.</summary>
    /// <remarks>The default counts the ready replicas of the pool's most replicated expert, or an eighth of all its ready ones if that is more, up to 1,024 slots.</remarks>
    public int? MaxConcurrent { get; init; }

    /// <summary>Completions that may wait for a slot. More get 429. Default: 512 per replica.</summary>
    /// <remarks>The default grows with that of <c>MaxConcurrent</c>, up to 2,048. It stays 512 where <c>MaxConcurrent</c> is set.</remarks>
    public int? MaxQueued { get; init; }

    /// <summary>Maximum wait for a slot, then 429. Up to 1 h.</summary>
    public TimeSpan QueueTimeout { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Maximum wait for a model to load, then 503. Up to 1 h.</summary>
    public TimeSpan LoadTimeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Maximum wait for a gate's reader that finishes nothing. Up to 1 min.</summary>
    /// <remarks>After that, or after four times as long behind other questions, experts are chosen without it.</remarks>
    public TimeSpan QuestionTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Maximum share of slots and tokens for <c>mesh.background</c> requests. 0.001 to 0.9.</summary>
    /// <remarks>They get at least one slot. Tokens are limited only while users are being served.</remarks>
    public double BackgroundShare { get; init; } = 0.1;

    /// <summary>Period that <c>GET /mesh/observations</c> covers. 1 min to 1 day.</summary>
    public TimeSpan ObservationWindow { get; init; } = TimeSpan.FromHours(1);

    /// <summary>Include prompts, answers and comments in observations. Default: only the owner's, and none once there are API keys.</summary>
    public bool? ObserveTexts { get; init; }

    /// <summary>Maximum request size, without images and files. 1 KiB to 64 MiB. Default: 4 MiB; 16 MiB for embeddings, reranking and Ollama's routes.</summary>
    public int? MaxBodyBytes { get; init; }

    /// <summary><c>min_p</c> for requests without <c>min_p</c>, <c>top_p</c> or <c>top_k</c>. 0 (as OpenAI) to 0.999.</summary>
    public double MinP { get; init; } = 0.05;

    /// <summary>Maximum <c>n</c> of a request. 1 to <c>MaxConcurrent</c>.</summary>
    public int MaxChoices { get; init; } = 8;

    /// <summary>Maximum tokens of a completion, also if it requests more.</summary>
    public int MaxTokens { get; init; } = 131_072;

    /// <summary>Output buffered for a slow client. 4 KiB to 16 MiB.</summary>
    public int ReadAheadBytes { get; init; } = 256 << 10;

    /// <summary>Disconnects a client that stops reading. 2 s to 1 h.</summary>
    public TimeSpan ReaderTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long stored responses are kept. 1 min to 365 days.</summary>
    public TimeSpan ResponseTtl { get; init; } = TimeSpan.FromDays(30);

    /// <summary>Limit per API key, or per address without keys. 0: none.</summary>
    public int RequestsPerMinute { get; init; }

    /// <summary>Limit of wrong API keys per address, then 429. 0: none.</summary>
    public int WrongKeysPerMinute { get; init; } = 30;

    /// <summary>Origins allowed by CORS: <c>AllowedOrigins__0=https://example.org</c>, <c>__1</c> and so on.</summary>
    public IReadOnlyList<string> AllowedOrigins { get; init; } = [];

    /// <summary>Hosts from which image URLs are fetched: <c>ImageHosts__0=example.org</c>, <c>*.example.org</c> or <c>example.org:8080</c>.</summary>
    public IReadOnlyList<string> ImageHosts { get; init; } = [];

    /// <summary>Maximum tokens of an image. 64 to 4096. Default: 1024 on a CPU, unless <c>detail</c> is <c>high</c>.</summary>
    public int? MaxImageTokens { get; init; }

    /// <summary>Time for completions to finish at shutdown. Up to 1 min.</summary>
    public TimeSpan ShutdownGrace { get; init; } = TimeSpan.FromSeconds(5);
}

/// <summary>Reports every fault at once, at start.</summary>
public sealed class ValidateRouterOptions : IValidateOptions<RouterOptions>
{
    public ValidateOptionsResult Validate(string? name, RouterOptions options)
    {
        var faults = new List<string>();
        Check(options.MaxConcurrent is null or >= 1, nameof(options.MaxConcurrent), "1 or more");
        Check(options.MaxQueued is null or >= 0, nameof(options.MaxQueued), "0 or more");
        Check(options.QueueTimeout > TimeSpan.Zero && options.QueueTimeout <= TimeSpan.FromHours(1), nameof(options.QueueTimeout), "above zero to one hour");
        Check(options.LoadTimeout >= TimeSpan.Zero && options.LoadTimeout <= TimeSpan.FromHours(1), nameof(options.LoadTimeout), "zero to one hour");
        Check(options.QuestionTimeout > TimeSpan.Zero && options.QuestionTimeout <= TimeSpan.FromMinutes(1), nameof(options.QuestionTimeout), "above zero to one minute");
        Check(options.BackgroundShare is >= 0.001 and <= 0.9, nameof(options.BackgroundShare), "0.001 to 0.9");
        Check(options.ObservationWindow >= TimeSpan.FromMinutes(1) && options.ObservationWindow <= TimeSpan.FromDays(1), nameof(options.ObservationWindow), "one minute to one day");
        Check(options.MaxBodyBytes is null or (>= 1 << 10 and <= 64 << 20), nameof(options.MaxBodyBytes), "1 KiB to 64 MiB");
        Check(options.MaxChoices >= 1 && options.MaxChoices <= (options.MaxConcurrent ?? RouterOptions.SlotsPerReplica), nameof(options.MaxChoices),
            options.MaxConcurrent is null ? $"1 to MaxConcurrent, which is {RouterOptions.SlotsPerReplica} with one replica" : "1 to MaxConcurrent");
        Check(options.MinP is >= 0 and <= 0.999, nameof(options.MinP), "0 to 0.999");
        Check(options.MaxTokens >= 1, nameof(options.MaxTokens), "1 or more");
        Check(options.MaxImageTokens is null or (>= ImageTokenLimits.Min and <= ImageTokenLimits.Max), nameof(options.MaxImageTokens),
            $"{ImageTokenLimits.Min} to {ImageTokenLimits.Max}");
        Check(options.ReadAheadBytes is >= 4 << 10 and <= 16 << 20, nameof(options.ReadAheadBytes), "4 KiB to 16 MiB");
        Check(options.ReaderTimeout >= TimeSpan.FromSeconds(2) && options.ReaderTimeout <= TimeSpan.FromHours(1), nameof(options.ReaderTimeout), "2 seconds to one hour");
        Check(options.ResponseTtl >= TimeSpan.FromMinutes(1) && options.ResponseTtl <= TimeSpan.FromDays(365), nameof(options.ResponseTtl), "one minute to 365 days");
        Check(options.RequestsPerMinute >= 0, nameof(options.RequestsPerMinute), "0 or more");
        Check(options.WrongKeysPerMinute >= 0, nameof(options.WrongKeysPerMinute), "0 or more");
        Check(options.ShutdownGrace >= TimeSpan.Zero && options.ShutdownGrace <= TimeSpan.FromMinutes(1), nameof(options.ShutdownGrace), "zero to one minute");
        foreach (var (index, origin) in options.AllowedOrigins.Index())
            if (OriginName.FaultOf(origin) is { } fault)
                faults.Add($"{RouterOptions.Section}:{nameof(options.AllowedOrigins)}:{index} {fault}");
        foreach (var (index, host) in options.ImageHosts.Index())
            Check(ImageHost.Parse(host) is not null, $"{nameof(options.ImageHosts)}:{index}", "a host, such as example.org, *.example.org or example.org:8080");
        return faults.Count == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(faults);

        void Check(bool good, string option, string allowed)
        {
            if (!good)
                faults.Add($"{RouterOptions.Section}:{option} must be {allowed}.");
        }
    }
}
