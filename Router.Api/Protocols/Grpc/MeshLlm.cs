using System.Globalization;
using System.Text;
using Grpc.Core;
using Mesh.Accounts.Users;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Records;
using Mesh.Contracts.Requests;
using Mesh.Features.Apps;
using Mesh.Governance.Acts;
using Mesh.Governance.Http;
using Mesh.Platform.Catalog;
using Mesh.Pools.Experts;
using Router.Api.Http;
using Router.Api.Http.Security;
using Router.Api.Protocols.Reading;

namespace Router.Api.Protocols.Grpc;

/// <summary><c>worldcompute.v1.MeshLlmService</c>. Wrong arguments are InvalidArgument, what the mesh refuses is in the answer or FailedPrecondition.</summary>
internal sealed class MeshLlm(ExpertDirectory experts, IMeshNode node, MeshHalt halt, ModelNames models, AgentTaskClient tasks)
    : MeshLlmService.MeshLlmServiceBase
{
    private const string HaltNote = "mesh-halt-bin";

    [Access(Access.Admins)]
    public override async Task<RegisterExpertResponse> RegisterExpert(RegisterExpertRequest request, ServerCallContext context)
    {
        if (!ExpertId.TryParse(request.ExpertId, out var id))
            throw Invalid("expert_id: use 1 to 64 characters from a-z, 0-9, '.', '_', '-', with a letter or digit at both ends.");
        if (request.ModelName.Length is 0 or > ModelNames.MaxCharacters)
            throw Invalid($"model_name: expected 1 to {ModelNames.MaxCharacters} characters.");
        if (!double.IsFinite(request.CapacityTokensPerSec) || request.CapacityTokensPerSec < 0)
            throw Invalid("capacity_tokens_per_sec: expected 0 or more.");
        try
        {
            await ChangeGuard.CheckRegistrationAsync(
                context.GetHttpContext(), $"mesh propose admit-expert {id} --model {request.ModelName}");
            var status = await experts.RegisterAsync(new() { Id = id, ModelPath = models.PathOf(request.ModelName) }, context.CancellationToken);
            return new() { Success = status.State != ExpertState.Refused, Message = status.Reason ?? $"{id} is {status.State.ToString().ToLowerInvariant()}." };
        }
        catch (Exception refused) when (refused is ApiException or CatalogException)
        {
            return new() { Message = refused.Message };
        }
        catch (Exception fault) when (fault is ExpertUnreachableException or SpecStoreException)
        {
            throw new RpcException(new(StatusCode.Unavailable, fault.Message));
        }
    }

    public override Task<GetRouterStatusResponse> GetRouterStatus(GetRouterStatusRequest request, ServerCallContext context)
    {
        var access = ModelAccess.Of(context.GetHttpContext());
        var peers = experts.List().Where(e => !experts.IsUnlisted(e.Id) && !experts.IsOnTrial(e.Id) && access?.Allows(e.Id) != false)
            .Where(e => e.State is ExpertState.Ready or ExpertState.Unloaded && !experts.IsOffline(e.Id)).ToArray();
        var answer = new GetRouterStatusResponse { OnlineExpertCount = (uint)peers.Length };
        answer.OnlineExpertIds.AddRange(peers.Select(p => p.Id.Value));
        return Task.FromResult(answer);
    }

    [Access(Access.Admins)]
    public override async Task<SubmitSelfTaskResponse> SubmitSelfTask(SubmitSelfTaskRequest request, ServerCallContext context)
    {
        var question = request.Question.Length > 0 ? QuestionOf(request) : null;
        if (question is null && request.TaskType.Length is 0 or > AgentTaskClient.MaxKindCharacters)
            throw Invalid($"task_type: expected 1 to {AgentTaskClient.MaxKindCharacters} characters.");
        try
        {
            await ChangeGuard.CheckAsync(node, context.CancellationToken);
            return question is null
                ? await tasks.SubmitAsync(request.TaskType, context.CancellationToken)
                : await tasks.AskAsync(question, context.CancellationToken);
        }
        catch (ApiException refused)
        {
            throw new RpcException(new(StatusCode.FailedPrecondition, refused.Message));
        }
    }

    public override async Task<HaltMeshResponse> HaltMesh(HaltMeshRequest request, ServerCallContext context)
    {
        var note = context.RequestHeaders.Get(HaltNote) is { IsBinary: true, ValueBytes.Length: <= SignedAct.MostBytes } entry
            ? Encoding.UTF8.GetString(entry.ValueBytes)
            : throw new RpcException(new(StatusCode.Unauthenticated, $"A halt must be signed. Send the output of 'mesh halt --print' as the metadata entry {HaltNote}."));
        try
        {
            var order = SignedAct.Parse<HaltOrder>(note).Act;
            if (order.Requester != request.RequesterId || order.Reason != request.Reason)
                throw Invalid("The requester or reason in the signed note does not match the request.");
            return new() { Halted = (await halt.HaltAsync(note, context.CancellationToken)).Halted };
        }
        catch (Exception fault) when (fault is ActRefusedException)
        {
            throw Invalid(fault.Message);
        }
        catch (NodeRefusedException refused)
        {
            throw new RpcException(new(refused.Status == StatusCodes.Status403Forbidden ? StatusCode.PermissionDenied : StatusCode.Unavailable, $"{refused.Code}: {refused.Message}"));
        }
    }

    private static QuestionRequest QuestionOf(SubmitSelfTaskRequest request) =>
        request.TaskType.Length > 0 ? throw Invalid("Send either task_type or question.")
        : !QuestionRequest.IsValid(request.Question) ? throw Invalid(QuestionRequest.Rule)
        : request.LocalTime.Length == 0 ? new(request.Question)
        : DateTimeOffset.TryParse(request.LocalTime, CultureInfo.InvariantCulture, out var time) ? new(request.Question, time)
        : throw Invalid("local_time: expected a time such as 2030-01-31T09:30:00+01:00.");

    private static RpcException Invalid(string message) => new(new(StatusCode.InvalidArgument, message));
}
