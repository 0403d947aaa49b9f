using Mesh.Governance.Tiers;

namespace SelfPrompt.Agent.Policy;

/// <summary>Every tool and how much it can break. What is not here is refused: nothing that a model or a log line says makes a tool or lowers a tier.</summary>
internal static class ToolTable
{
    public const string ReadMesh = "read_mesh", ReadFindings = "read_findings", ChooseFinding = "choose_finding";
    public const string ScoreText = "score_text", AskMesh = "ask_mesh", KeepArtifact = "keep_artifact", ReadArtifact = "read_artifact";
    public const string SubmitProposal = "submit_proposal", ApplyFinding = "apply_finding";
    public const string AskModel = "ask_model", Causes = "causes", Requests = "requests", Usage = "usage";
    public const string Machines = "machines", Proposals = "proposals", QueueTask = "queue_task";

    private static readonly Dictionary<string, Tier> Tiers = new(StringComparer.Ordinal)
    {
        [ReadMesh] = Tier.ReadOnly,
        [ReadFindings] = Tier.ReadOnly,
        [ReadArtifact] = Tier.ReadOnly,
        [ChooseFinding] = Tier.ReadOnly,   // asks the model; its answer is data
        [AskModel] = Tier.ReadOnly,
        [Causes] = Tier.ReadOnly,
        [Requests] = Tier.ReadOnly,
        [Usage] = Tier.ReadOnly,
        [Machines] = Tier.ReadOnly,
        [Proposals] = Tier.ReadOnly,
        [QueueTask] = Tier.SandboxTest,   // a run only tests and proposes
        [ScoreText] = Tier.SandboxTest,
        [AskMesh] = Tier.SandboxTest,
        [KeepArtifact] = Tier.SandboxTest,
        [SubmitProposal] = Tier.SandboxTest,   // changes nothing: governance asks people for what the operation and its label take; no model is offered it
        [ApplyFinding] = Tier.DeployMinor,
    };

    /// <summary>Null: there is no such tool.</summary>
    public static Tier? Find(string tool) => Tiers.TryGetValue(tool, out var tier) ? tier : null;

    public static IReadOnlyCollection<string> Names => Tiers.Keys;
}
