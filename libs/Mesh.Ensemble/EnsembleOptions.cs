using System.Text.Json.Serialization;
using Mesh.Contracts.Steps;
using Mesh.Sampling;

namespace Mesh.Ensemble;

public enum GateKind
{
    /// <summary>Equal weights.</summary>
    Uniform,
    /// <summary>Softmax of the decayed log-likelihood that each expert gave to the session's own tokens.</summary>
    Evidence,
    /// <summary>What a trained gate makes of the session's tokens, and the evidence, as they were fitted together; without a gate file it is the evidence alone.</summary>
    Learned,
}

/// <summary>
/// How the experts are chosen, awaited and mixed. Section <c>Mesh:Ensemble</c>. A property with a <see cref="SettingAttribute"/> is all that a setting takes: requests,
/// governance, the status, the command line, the console and the docs read it from there.
/// </summary>
[JsonConverter(typeof(EnsembleOptionsJson))]
public sealed record EnsembleOptions
{
    /// <summary>The maximum number of experts that are mixed for one token.</summary>
    public const int MaxK = Mixture.MaxAnswers;

    [Setting("Experts per token (K)", "Experts mixed for every token.", Least = 1, Most = MaxK)]
    public int K { get; init; } = 4;

    [Setting("Experts asked beyond K", "Extra experts to ask. The first K answers count.", Most = MaxK)]
    public int OverSelection { get; init; }

    [Setting("Gate", "How experts are weighted: equally, by how well they predicted the text, or by a trained gate.")]
    public GateKind Gate { get; init; } = GateKind.Learned;

    [Setting("Mix", "How the experts' probabilities are averaged.")]
    public MixMode Mix { get; init; } = MixMode.Arithmetic;

    [Setting("Evidence decay", "Share of the evidence kept after each token.", Most = 1, IsMostExcluded = true)]
    public double EvidenceDecay { get; init; } = 0.9;

    [Setting("Evidence weight", "How much an expert's likelihood of the text counts.", Most = 1e6)]
    public double EvidenceWeight { get; init; } = 0.7;

    [Setting("Deadline factor", "An expert is late after this multiple of its expected time.", Least = 1, IsLeastExcluded = true, Most = 1e6)]
    public double DeadlineFactor { get; init; } = 2;

    [Setting("Minimum deadline (ms)", "Minimum time before an expert is late.", IsLeastExcluded = true)]
    public TimeSpan MinimumDeadline { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <remarks>
    /// Else they are awaited as long as they are alive: on a busy machine a token without its best expert is wrong, not fast. For the first token everyone is
    /// awaited, since only the prompt's evidence tells who is best. With <see cref="OverSelection"/> the first K answers need the majority.
    /// </remarks>
    [Setting("Negligible weight", "Late experts are skipped if their total weight is at most this.", Most = 1)]
    public double NegligibleWeight { get; init; } = 0.01;

    [Setting("Hysteresis", "Lead in nats that an expert needs to replace a selected one.", Most = 1e6)]
    public double Hysteresis { get; init; } = 0.5;

    [Setting("Refresh interval", "Tokens between updates of an unselected expert's evidence. 0: never.")]
    public int RefreshInterval { get; init; } = 16;

    /// <remarks>Drafts are made only where they promise to pay. Without over-selection they do not change the text.</remarks>
    [Setting("Speculation", "Maximum draft tokens checked at once.", Most = StepLimits.Drafts)]
    public int Speculation { get; init; } = StepLimits.Drafts;

    /// <remarks>Null: a prompt beyond the context window is an error and a full window ends the text. Else the newest half of the window stays too.</remarks>
    [Setting("Tokens kept when sliding", "Slide a full context window, keeping this many tokens at its start.", Scope = SettingScope.Request)]
    public int? SlideAnchor { get; init; }

    /// <remarks>For an expert that has lost the step, though it is alive. Dead ones are noticed by their channel.</remarks>
    [Setting("Step timeout (ms)", "Timeout of a step, per 1,024 prompt tokens.", Scope = SettingScope.Router, IsLeastExcluded = true)]
    public TimeSpan TokenTimeout { get; init; } = TimeSpan.FromMinutes(5);

    [Setting("Wait for an expert (ms)", "Maximum wait for an expert when none is left.", Scope = SettingScope.Router)]
    public TimeSpan NoExpertGrace { get; init; } = TimeSpan.FromSeconds(20);

    /// <remarks>
    /// With the same noise they mostly draft what is drawn; without it an expert learns nothing by which it could foresee a draw. The text is the same either way.
    /// </remarks>
    [Setting("Coupled drafts", "Experts draft and stream with the router's sampling noise.", Scope = SettingScope.Router)]
    public bool CoupledDrafts { get; init; } = true;

    /// <remarks>Read when the token loop is made. The text then depends on what else the mesh does.</remarks>
    [Setting("Fatigue", "Maximum penalty in nats for selecting a busy expert.", Scope = SettingScope.Router, Most = 1)]
    public double Fatigue { get; init; }

    /// <remarks>Read when the token loop is made.</remarks>
    [Setting("Exploration", "Maximum random bonus in nats when selecting experts.", Scope = SettingScope.Router, Most = 1)]
    public double Exploration { get; init; }

    /// <remarks>
    /// As long as no expert fails: every voter is awaited up to <see cref="TokenTimeout"/>, also one that has to catch up, and nothing is asked whose time of arrival
    /// could matter (no over-selection, speculation or refresh). The experts must be deterministic too. Fatigue and exploration do not count here.
    /// </remarks>
    [Setting("Deterministic", "The router's half of `Mesh__Deterministic`.", Scope = SettingScope.Router)]
    public bool Deterministic { get; init; }

    /// <summary>Experts that read a session's prompt, unless others have to take the place of some.</summary>
    [JsonIgnore]
    public int MaxReaders => Math.Max(2 * K, 8);

    /// <summary>These options with what <see cref="Deterministic"/> implies.</summary>
    internal EnsembleOptions Settled => Deterministic ? this with { OverSelection = 0, Speculation = 0, RefreshInterval = 0, MinimumDeadline = TokenTimeout } : this;

    /// <summary>Everything that is out of range, as sentences; empty when all is well.</summary>
    public IReadOnlyList<string> Faults() =>
    [
        .. EnsembleSetting.All.Where(s => s.Of(this) is { } value && !s.Allows(value))
            .Select(s => $"{s.Key} is {s.Of(this)}{(s.Unit is { } unit ? " " + unit : "")}; it must be {s.Range}."),
    ];
}
