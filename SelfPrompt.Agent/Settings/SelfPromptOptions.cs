using System.ComponentModel.DataAnnotations;
using Mesh.Contracts.Settings;

namespace SelfPrompt.Agent.Settings;

/// <summary>Of this service; section <c>Mesh:SelfPrompt</c>.</summary>
public sealed class SelfPromptOptions
{
    public const string Section = "Mesh:SelfPrompt";

    /// <summary>Run the self-improvement agent. Needs governance.</summary>
    public bool Enabled { get; set; }

    /// <summary>How often it checks for something new, and only then runs. 0: manual. Otherwise at least 1 min.</summary>
    [TimeRange("00:00:00", "30.00:00:00")]
    public TimeSpan Interval { get; set; } = TimeSpan.FromHours(1);

    /// <summary>The router's address. AppHost sets it.</summary>
    [Required, Url]
    public string Router { get; set; } = "http://127.0.0.1:8080";

    /// <summary>OpenAI-compatible API (<c>https://host/v1</c>) that writes proposals. Default: the mesh.</summary>
    public string Endpoint { get; set; } = "";

    /// <summary>Model name at that endpoint.</summary>
    [Required]
    public string Model { get; set; } = "mesh";

    /// <summary>API key for that endpoint. Never logged.</summary>
    public string ApiKey { get; set; } = "";

    /// <summary>Offer tools to the model.</summary>
    /// <remarks>Small models choose better without.</remarks>
    public bool UsesTools { get; set; }

    /// <summary>The model writes its own reasons instead of picking one. Default: only with <c>Endpoint</c>.</summary>
    public bool? Writes { get; set; }

    /// <summary>Member that signs proposals. Its only role must be deployer.</summary>
    [Required]
    public string Member { get; set; } = "agent";

    /// <summary>That member's private key. Default: in <c>Mesh__Governance__MemberKeys</c>.</summary>
    public string KeyFile { get; set; } = "";

    /// <summary>File with the API key for calling the router.</summary>
    /// <remarks>Empty: none is sent, or in development one is made.</remarks>
    public string ApiKeyFile { get; set; } = "";

    /// <summary>Time until its proposals expire.</summary>
    [TimeRange("00:01:00", "90.00:00:00")]
    public TimeSpan ReviewTime { get; set; } = TimeSpan.FromDays(1);

    /// <summary>How often it polls for votes and requests while the mesh is awake.</summary>
    [TimeRange("00:00:00.200", "01:00:00")]
    public TimeSpan PollInterval { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>Findings tested per run.</summary>
    [Range(1, 16)]
    public int MaxTrials { get; set; } = 3;

    /// <summary>Runs per hour, manual or scheduled.</summary>
    [Range(1, 200)]
    public int MaxRunsPerHour { get; set; } = 60;

    /// <summary>Tool calls per run.</summary>
    [Range(1, 100_000)]
    public int MaxCalls { get; set; } = 4000;

    /// <summary>Tokens scored or generated per run.</summary>
    [Range(1, 100_000_000)]
    public int MaxTokens { get; set; } = 400_000;

    /// <summary>Total time of a run's tool calls.</summary>
    [Range(1, 86_400)]
    public int MaxSeconds { get; set; } = 3600;
}
