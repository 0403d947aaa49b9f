using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Labels;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using Mesh.Governance.Tiers;
using Mesh.Learning;

namespace Mesh.Governance;

/// <summary>Governance in JSON: snake_case names and values; a field that is not known is refused, for nobody signs what they do not understand.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, UseStringEnumConverter = false, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow, AllowOutOfOrderMetadataProperties = true,
    RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true,
    Converters = [typeof(SnakeCaseEnum<Role>), typeof(SnakeCaseEnum<NodeKind>), typeof(SnakeCaseEnum<Tier>), typeof(SnakeCaseEnum<Domain>),
        typeof(SnakeCaseEnum<VoteChoice>), typeof(SnakeCaseEnum<Outcome>), typeof(SnakeCaseEnum<Stage>), typeof(SnakeCaseEnum<ProposalStatus>), typeof(SnakeCaseEnum<Label>),
        typeof(SnakeCaseEnum<RulingVerdict>), typeof(SnakeCaseEnum<LearningMethod>)])]
[JsonSerializable(typeof(MeshConfiguration))]
[JsonSerializable(typeof(Operation))]
[JsonSerializable(typeof(NamedModel))]
[JsonSerializable(typeof(Member))]
[JsonSerializable(typeof(Proposal))]
[JsonSerializable(typeof(Vote))]
[JsonSerializable(typeof(Withdrawal))]
[JsonSerializable(typeof(HaltOrder))]
[JsonSerializable(typeof(ResumeOrder))]
[JsonSerializable(typeof(ArtifactStatement))]
[JsonSerializable(typeof(SelfStep))]
[JsonSerializable(typeof(AuditReport))]
[JsonSerializable(typeof(ReplicaAudits))]
[JsonSerializable(typeof(SeedRequest))]
[JsonSerializable(typeof(ContributionRequest))]
[JsonSerializable(typeof(ContributionStatement))]
[JsonSerializable(typeof(CheckRequest))]
[JsonSerializable(typeof(BatchEnd))]
[JsonSerializable(typeof(Ruling))]
[JsonSerializable(typeof(AnswerStatement))]
[JsonSerializable(typeof(ValueOverride))]
[JsonSerializable(typeof(Invitation))]
[JsonSerializable(typeof(MachineRequest))]
[JsonSerializable(typeof(MachineRevocation))]
[JsonSerializable(typeof(CertificateOrder))]
[JsonSerializable(typeof(GatewayReport))]
[JsonSerializable(typeof(Knock))]
[JsonSerializable(typeof(KnockRefusal))]
[JsonSerializable(typeof(LanOrder))]
[JsonSerializable(typeof(Resignation))]
[JsonSerializable(typeof(Label))]
[JsonSerializable(typeof(GenesisBody))]
[JsonSerializable(typeof(ProposalBody))]
[JsonSerializable(typeof(NoteBody))]
[JsonSerializable(typeof(AuditsBody))]
[JsonSerializable(typeof(OverrideUseBody))]
[JsonSerializable(typeof(RefusalBody))]
[JsonSerializable(typeof(DecisionBody))]
[JsonSerializable(typeof(ConfigurationBody))]
[JsonSerializable(typeof(MachineBody))]
[JsonSerializable(typeof(ReportBody))]
[JsonSerializable(typeof(FieldChange))]
[JsonSerializable(typeof(BlastRadius))]
public sealed partial class GovernanceJson : JsonSerializerContext;

/// <summary>Names as <c>deploy_minor</c>; numbers and unknown names are refused.</summary>
public sealed class SnakeCaseEnum<T>() : JsonStringEnumConverter<T>(JsonNamingPolicy.SnakeCaseLower, allowIntegerValues: false)
    where T : struct, Enum;
