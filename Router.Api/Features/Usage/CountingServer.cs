using System.Text;
using Mesh.Contracts.Requests;
using Mesh.Pools;
using Mesh.Pools.Metering;
using Mesh.Serving;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Microsoft.Extensions.Options;
using Router.Api.Settings;

namespace Router.Api.Features.Usage;

/// <summary>Counts every request for text, however it ends. It refuses a key whose budget is spent before any model is loaded.</summary>
internal sealed class CountingServer(
    IMeteredServer next, IAnswerRecorder recorder, Budgets budgets, BudgetFilter filter, UsageMiddleware usage, ModelDirectory models,
    IHttpContextAccessor http, IOptions<RouterOptions> options) : IAnswerServer
{
    /// <summary>Several answers wait for running requests rather than be cut at fewer tokens each.</summary>
    private const int MinShare = 4096;

    public async Task AnswerAsync(AnswerRequest request, IAnswerSink sink, CancellationToken cancellationToken)
    {
        var (context, settings) = (http.HttpContext!, request.Settings);
        var tally = new AnswerTally(BytesOf(request.Input, context.Request.ContentLength))
        {
            Model = usage.NameOf(settings.Model),
            IsLaterRound = request.Round?.Created is not null,
        };
        var (charge, members) = (UsageMiddleware.ChargeOf(context, tally.Read), MembersOf(settings));
        filter.Current.Value = new(charge, tally, members);
        try
        {
            await recorder.RecordAsync(context, request, AnswerWithinBudgetAsync);
        }
        catch (ApiException)
        {
            tally.HasFailed = true;
            throw;
        }
        finally
        {
            tally.HasEnded = true;
            await budgets.EndAsync(charge);
        }

        async Task AnswerWithinBudgetAsync(IRequestMeter? meter)
        {
            if (charge.Limit is { } limit)
            {
                await budgets.RequireAsync(charge.User, charge.Key, limit, cancellationToken);
                if (members * settings.Candidates * ((request.Input as AnswerInput.Text)?.Texts.Count ?? 1) is > 1 and var answers)
                    request = await ShareAsync(request, charge, answers, sink, cancellationToken);
            }
            try
            {
                await next.AnswerAsync(request, meter, sink, cancellationToken);
            }
            catch (BudgetReservedException reserved)
            {
                await AdmitAsync(charge, reserved.Size, Admission.Any, sink, cancellationToken);
                await next.AnswerAsync(request, meter, sink, cancellationToken);
            }
        }
    }

    /// <summary>The body has the tools too, but a stored conversation is not in it.</summary>
    private static long BytesOf(AnswerInput input, long? body) => Math.Max(input.Images.Any() ? 0 : body ?? 0, input switch
    {
        AnswerInput.Chat chat => chat.Turns.Sum(turn => (long)Encoding.UTF8.GetByteCount(turn.Words)),
        AnswerInput.Text text => text.Texts.SelectMany(one => one.Parts).Sum(part => (long)Encoding.UTF8.GetByteCount(part.Text ?? "")),
        _ => 0,
    });

    private int MembersOf(CompletionSettings settings)
    {
        var listed = models.ConsensusOf(settings.Model);
        return (settings.Samples ?? listed?.Members.Count ?? 1) + ((settings.Escalate ?? listed?.Escalate) is null ? 0 : 1);
    }

    /// <summary>One answer may overshoot a budget, but many may not. So each gets at most its share of what is left.</summary>
    private async Task<AnswerRequest> ShareAsync(AnswerRequest request, Charge charge, int answers, IAnswerSink sink, CancellationToken cancellationToken)
    {
        long each = request.Settings.MaxTokens ?? options.Value.MaxTokens;
        await AdmitAsync(charge, answers * each, new(Early: answers * Math.Min(each, MinShare)), sink, cancellationToken);
        return request with { TokenCeiling = (int)Math.Max(1, (charge.Size + answers - 1) / answers) };
    }

    private ValueTask AdmitAsync(Charge charge, long size, Admission admission, IAnswerSink sink, CancellationToken cancellationToken) =>
        budgets.AdmitAsync(charge, size, admission, () => sink.WriteAsync(new AnswerEvent.Loading(), cancellationToken).AsTask(), cancellationToken);
}
