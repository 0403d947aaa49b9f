using System.Text;
using System.Text.Json;
using Mesh.Contracts.Records;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Steps;
using Mesh.Features.Requests;
using Mesh.Platform.Keys;
using Microsoft.AspNetCore.Http.HttpResults;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;

namespace Router.Api.Features.Requests;

/// <summary><c>POST /mesh/requests/alone</c>. The records become those of the door's user, and speak of no machine but that one and the home.</summary>
internal static class AloneEndpoint
{
    private const int MaxText = 200, MaxReplicas = 16;
    private const double MaxSeconds = 1e6;

    public static void Map(IEndpointRouteBuilder app) => app.MapPost(AloneRecords.Path, TakeAsync).Accepts<AloneRecords>("application/json").Describe(
        "Mesh", "Takes the records of answers that an own machine gave without this mesh. Only that machine's door may call it.",
        StatusCodes.Status403Forbidden);

    private static async Task<NoContent> TakeAsync(HttpContext context, RequestLog log, TimeProvider time)
    {
        if (DoorRequests.MachineOf(context) is not { } machine || Caller.Of(context) is not { IsUntrustedMachine: false } caller)
            throw new HttpException(StatusCodes.Status403Forbidden, "Only the door of an own machine hands over records.", "not_own_door");
        var records = await ReadAsync(context);
        await log.TakeOverAsync(caller.Id, [.. records.Select(record => Clean(record, machine, time.GetUtcNow()))], context.RequestAborted);
        return TypedResults.NoContent();
    }

    private static async Task<IReadOnlyList<RequestRecord>> ReadAsync(HttpContext context)
    {
        using var body = await RequestBody.ReadAsync(context.Request, context.RequestAborted);
        try
        {
            return body.Deserialize(RecordJson.Default.AloneRecords) is { Requests: { Count: <= AloneRecords.MaxCount } all }
                && all.All(record => record is { Id.Length: > 0, Model.Length: > 0 } && Enum.IsDefined(record.Outcome))
                    ? all
                    : throw ApiErrors.Invalid("requests", $"'requests' must list up to {AloneRecords.MaxCount} records, each with its id and model.");
        }
        catch (JsonException fault)
        {
            throw ApiErrors.BadJson(fault.Message);
        }
    }

    /// <summary>A machine's clock may be ahead, and any program on it can reach its door.</summary>
    private static RequestRecord Clean(RequestRecord told, string machine, DateTimeOffset now)
    {
        var (read, write) = (Seconds(told.ReadSeconds), Seconds(told.WriteSeconds));
        return new(Text(told.Id), told.At > now ? now : told.At, Text(told.Model))
        {
            Key = machine,
            Door = true,
            Alone = true,
            DoorId = Guid.TryParseExact(told.DoorId, "n", out var id) ? $"{id:n}" : null,
            RequestId = told.RequestId is null ? null : Text(told.RequestId),
            Outcome = told.Outcome,
            Error = told.Error is null ? null : Text(told.Error),
            PromptTokens = Tokens(told.PromptTokens),
            CachedTokens = Tokens(told.CachedTokens),
            CompletionTokens = Tokens(told.CompletionTokens),
            ReasoningTokens = Tokens(told.ReasoningTokens),
            MaxTokens = told.MaxTokens,
            QueueSeconds = Seconds(told.QueueSeconds),
            LoadSeconds = Seconds(told.LoadSeconds),
            ReadSeconds = read,
            WriteSeconds = write,
            CacheMiss = told.CacheMiss is { } miss && Enum.IsDefined(miss.Reason) ? miss : null,
            Replicas =
            [
                .. told.Replicas.OfType<ReplicaWork>().Take(MaxReplicas).Select(work => new ReplicaWork(Text(work.Expert), Text(work.Replica), machine)
                {
                    Tokens = Tokens(work.Tokens),
                    Load = work.Load is { } load && Enum.IsDefined(load) ? load : null,
                    Gpu = work.Gpu,
                    OthersShare = work.OthersShare is { } share ? Math.Clamp(share, 0, 1) : null,
                }),
            ],
            Absences = told.Absences?.FirstOrDefault(one => one is { Machine: "" }) is not { } home ? null :
            [
                new("")
                {
                    TakenOverBy = home.TakenOverBy is null ? null : machine,
                    AfterTokens = Tokens(home.AfterTokens),
                    ReadSeconds = Math.Clamp(home.ReadSeconds, 0, read),
                    WriteSeconds = Math.Clamp(home.WriteSeconds, 0, write),
                },
            ],
        };
    }

    private static string Text(string? text) => string.Concat((text ?? "").EnumerateRunes().Where(rune => !Rune.IsControl(rune)).Take(MaxText));

    private static double Seconds(double seconds) => Math.Clamp(seconds, 0, MaxSeconds);

    private static int Tokens(int count) => Math.Clamp(count, 0, StepLimits.Tokens);
}
