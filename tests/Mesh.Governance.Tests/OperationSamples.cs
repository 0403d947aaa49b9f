using Mesh.Contracts.Experts;
using Mesh.Ensemble;
using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Mesh.Governance.Operations;
using Mesh.Governance.Tiers;
using Mesh.Learning;
using Mesh.Ledger.Signing;

namespace Mesh.Governance.Tests;

/// <summary>One operation of every kind.</summary>
public static class OperationSamples
{
    private static readonly ExpertId Unix = ExpertId.Parse("unix");

    public static readonly IReadOnlyDictionary<string, Operation> ByKind = new Dictionary<string, Operation>
    {
        ["suggest_text"] = new SuggestText("Ask more experts."),
        ["evaluate_routing"] = new EvaluateRouting(new EnsembleSettings { ["k"] = 2 }),
        ["set_ensemble"] = new SetEnsemble(new EnsembleSettings { ["k"] = 2, ["evidence_decay"] = 0.95, ["mix"] = "geometric" }),
        ["set_gate"] = new SetGate(new string('b', 64)),
        ["quarantine_expert"] = new QuarantineExpert(Unix, "It drifts."),
        ["release_expert"] = new ReleaseExpert(Unix),
        ["admit_expert"] = new AdmitExpert(new ExpertSpec { Id = Unix, ModelPath = "/models/unix.gguf", Adapters = [new("/models/lora.gguf", 0.3f)] }),
        ["remove_expert"] = new RemoveExpert(Unix),
        ["set_voters"] = new SetVoters([Unix]),
        ["tune_models"] = new TuneModels([new(Unix) { KeepAliveSeconds = -1, ContextLength = 512, CacheType = "q8_0", Machines = ["pc"] }]),
        ["end_trial"] = new EndTrial(new string('f', 64)),
        ["rollback"] = new Rollback(new string('f', 64), new SetRateLimit(60), Tier.DeployMinor, Restores: false),
        ["set_replicas"] = new SetReplicas(Unix, 2),
        ["create_model"] = new CreateModel(new("pirate", Unix, 1) { System = "Say arr.", Parameters = [new("top_k", "3")] }),
        ["remove_model"] = new RemoveModel("pirate"),
        ["set_examples"] = new SetExamples(Unix, ["a", "b", "c", "d", "e"]),
        ["set_phase"] = new SetPhase(2),
        ["set_learning"] = new SetLearning(LearningMethod.SwarmMemories),
        ["ignore_feedback"] = new IgnoreFeedback(100, 200),
        ["count_feedback"] = new CountFeedback(100, 200),
        ["start_round"] = new StartRound(),
        ["set_pool"] = new SetPool(new string('d', 64), new string('e', 64)),
        ["expel_from_pool"] = new ExpelFromPool("lab", "It votes at random."),
        ["readmit_to_pool"] = new ReadmitToPool("lab"),
        ["add_member"] = new AddMember(People.Of(People.Key("hal"), Role.Approver)),
        ["revoke_member"] = new RevokeMember("gil"),
        ["set_roles"] = new SetRoles("gil", [Role.Deployer]),
        ["rotate_key"] = new RotateKey("ada", People.Key("ada", generation: 1).Verifier.Text),
        ["admit_node"] = new AdmitNode(People.Node("worker-2", NodeKind.Worker) with { Url = "http://worker-2:5000" }),
        ["remove_node"] = new RemoveNode("worker-1"),
        ["admit_fleet"] = new AdmitFleet(People.Fleet("routers", NodeKind.Router)),
        ["revoke_fleet"] = new RevokeFleet("routers"),
        ["add_fleet_key"] = new AddFleetKey("routers", People.Key("routers", generation: 1).Verifier.Text),
        ["remove_fleet_key"] = new RemoveFleetKey("routers", People.Key("routers").Verifier.Text),
        ["set_fleet_format"] = new SetFleetFormat("routers", 25),
        ["set_alone"] = new SetAlone(true),
        ["set_policy"] = new SetPolicy(new TierPolicy { MinorApprovals = 1, CanaryShare = 0.05 }),
        ["revoke_api_key"] = new RevokeApiKey("ann", "It was in a public log."),
        ["restore_api_key"] = new RestoreApiKey("ann"),
        ["set_rate_limit"] = new SetRateLimit(60, "ann"),
        ["promote_value"] = new PromoteValue(new string('c', 64), "weather", 150, "It is the town's own page."),
        ["share_memories"] = new ShareMemories([new string('a', 64)]),
        ["unshare_memories"] = new UnshareMemories([new string('a', 64)]),
        ["grant_tools"] = new GrantTools("files", ["*"]),
        ["revoke_tools"] = new RevokeTools("files", ["*"]),
        ["add_checks"] = new AddChecks(new string('a', 64), "support.csv", 12),
        ["remove_checks"] = new RemoveChecks(new string('a', 64)),
        ["lift_domain"] = new LiftDomain(Domain.Routing),
    };

    public static TheoryData<string> All => [.. ByKind.Keys];
}
