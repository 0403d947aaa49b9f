using System.ComponentModel;
using System.Threading.RateLimiting;
using Mesh.Contracts.Records;
using Mesh.Contracts.Requests;
using Mesh.Diagnosis;
using Mesh.Features.Requests;
using Mesh.Features.Requests.Storage;
using Mesh.Features.Status;
using Mesh.Governance.Http.Doors;
using Microsoft.AspNetCore.Mvc;
using Router.Api.Features.Requests;
using Router.Api.Http;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;

namespace Router.Api.Admin;

internal sealed class WhyQuery
{
    [FromQuery(Name = "id"), Description("Only this request: an answer's id, an x-request-id, or a record's number.")]
    public string? Id { get; set; }

    [FromQuery(Name = "since"), Description("Earliest arrival, in ISO 8601. Default: 24 hours or 1,000 requests before 'until'.")]
    public string? Since { get; set; }

    [FromQuery(Name = "until"), Description("Latest arrival. Default: now.")]
    public string? Until { get; set; }

    [FromQuery(Name = "machine"), Description("Only causes with a change that stays within these machines. May be repeated.")]
    public string[]? Machines { get; set; }
}

/// <summary><c>GET /mesh/why</c>. It makes one report at a time, because the models need the cores.</summary>
internal sealed class WhyEndpoint(RequestLog log, LayoutViews layout, TimeProvider time, IOwnMachine? machine = null) : IDisposable
{
    /// <summary>The requests of a report whose period nobody has chosen. Its cost grows with their number.</summary>
    private const int DefaultCount = 1000;

    private static readonly TimeSpan Period = TimeSpan.FromDays(1), Limit = TimeSpan.FromSeconds(25);
    private readonly ConcurrencyLimiter _turns = new(new() { PermitLimit = 1, QueueLimit = 16 });

    public static void Map(IEndpointRouteBuilder app) => app
        .MapGet("/mesh/why", async ([AsParameters] WhyQuery query, HttpContext context, WhyEndpoint why) =>
            TypedResults.Json(await why.ExplainAsync(query, context), RecordJson.Default.WaitReport))
        .Describe<WaitReport>("Mesh", "Names what went wrong, and ranks the causes of waiting, each with its cure. A user sees only their own.");

    public void Dispose() => _turns.Dispose();

    private async Task<WaitReport> ExplainAsync(WhyQuery query, HttpContext context)
    {
        using var deadline = new CancellationTokenSource(Limit, time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, context.RequestAborted);
        try
        {
            using var turn = await _turns.AcquireAsync(1, stop.Token);
            if (!turn.IsAcquired)
                throw ApiErrors.Busy("Too many reports are being made. Please try again later.", TimeSpan.FromSeconds(2));
            var question = await QuestionAsync(query, context, stop.Token);
            return Diagnoser.Explain(await log.ReadAsync(question.Since, question.Until, stop.Token), layout.Now(), question, stop.Token);
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            throw ApiErrors.Busy($"The report took longer than {Limit.TotalSeconds} s. Ask for a shorter period.", Limit);
        }
    }

    private async Task<WaitQuestion> QuestionAsync(WhyQuery query, HttpContext context, CancellationToken cancellationToken)
    {
        var until = RequestQuery.Time("until", query.Until) ?? time.GetUtcNow();
        var since = RequestQuery.Time("since", query.Since) ?? (until.Year > 1 ? until - Period : until);
        if (until < since)
            throw ListQuery.Invalid("since", query.Since!, "a time that is not after 'until'");
        var isVisible = RequestEndpoint.VisibleTo(context);
        var question = new WaitQuestion(since, until)
        {
            IsVisible = Authentication.IsAdmin(context) ? null : isVisible,
            Machines = query.Machines is { Length: > 0 } machines ? machines.ToHashSet() : null,
            IsOnMachine = machine is not null,
        };
        if (query.Id is not { Length: > 0 } id)
            return query.Since is not null ? question : question with
            {
                Since = await EdgeAsync(new(since, until, Owner: RequestEndpoint.OnlyOwner(context)), DefaultCount, fromEnd: true) ?? since,
            };
        if (await log.FindAsync(id, cancellationToken) is not { } one || !isVisible(one))
            throw ApiErrors.NotFound("No request with this id is recorded. `mesh requests` lists them.", "id", "request_not_found");
        (since, until) = (one.At - Period / 2, one.At + Period / 2);
        return question with
        {
            Request = one,
            Since = await EdgeAsync(new(since, one.At), DefaultCount, fromEnd: true) ?? since,
            Until = await EdgeAsync(new(one.At + TimeSpan.FromSeconds(one.TotalSeconds), until), DefaultCount / 2, fromEnd: false) ?? until,
        };

        Task<DateTimeOffset?> EdgeAsync(RequestFilter filter, int place, bool fromEnd) =>
            log.FindArrivalAsync(filter, place, fromEnd, cancellationToken);
    }
}
