using System.Text;
using Mesh.Contracts.Requests;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Serving;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Mesh.Store.Settings;
using Microsoft.Extensions.Options;

namespace Mesh.Accounts.Usage;

/// <summary>Counts every request for text, however it ends. It refuses a key whose budget is spent before any model is loaded.</summary>
public sealed class AdmissionStage(Budgets budgets, ExpertDirectory experts, ModelDirectory models, IOptions<RouterOptions> options, TimeProvider time)
    : IInferenceStage
{
    /// <summary>Several answers wait for running requests rather than be cut at fewer tokens each.</summary>
    private const int MinShare = 4096;

    private readonly PrepaidPrompts _prepaid = new(time);

    public Task InvokeAsync(InferenceContext context, InferenceStep next) => context.Origin is not { } origin ? next(context)
        : context.Request.Settings.Kind == RequestKind.ReadAhead ? ReadAheadAsync(context, origin, next)
        : CountAsync(context, origin, next);

    private async Task ReadAheadAsync(InferenceContext context, RequestOrigin origin, InferenceStep next)
    {
        await budgets.RequireAsync(origin.Identity, context.Cancellation);
        var reservation = new ReadAheadReservation(budgets, _prepaid, origin.Identity, Charge.NameOf(context.Request.Settings.Model, experts));
        try
        {
            await next(context with { Reservation = reservation });
        }
        finally
        {
            await reservation.EndAsync();
        }
    }

    private async Task CountAsync(InferenceContext context, RequestOrigin origin, InferenceStep next)
    {
        var (request, settings) = (context.Request, context.Request.Settings);
        var tally = new AnswerTally(BytesOf(request.Input, origin.BodyBytes))
        {
            Model = Charge.NameOf(settings.Model, experts),
            IsLaterRound = request.Round?.Created is not null,
            TakePrepaid = completion => _prepaid.Take(origin.Caller.Id, completion.Prompts[0].AsSpan()),
        };
        var (charge, members) = (Charge.Of(origin.Identity, tally.Read), MembersOf(settings));
        try
        {
            await budgets.RequireAsync(origin.Identity, context.Cancellation);
            if (charge.Limit is not null && members * settings.Candidates * ((request.Input as AnswerInput.Text)?.Texts.Count ?? 1) is > 1 and var answers)
                request = await ShareAsync(context, charge, answers);
            await next(context with { Request = request, Reservation = new Reservation(budgets, charge, tally, members) });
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
    }

    /// <summary>The body has the tools too, but a stored conversation is not in it.</summary>
    private static long BytesOf(AnswerInput input, long body) => Math.Max(HasBase64(input) ? 0 : body, input switch
    {
        AnswerInput.Chat chat => chat.Turns.Sum(turn => (long)Encoding.UTF8.GetByteCount(turn.WithoutFiles is null ? turn.Words : turn.Content)),
        AnswerInput.Text text => text.Texts.SelectMany(one => one.Parts).Sum(part => (long)Encoding.UTF8.GetByteCount(part.Text ?? "")),
        _ => 0,
    });

    private static bool HasBase64(AnswerInput input) =>
        input.Images.Any() || (input is AnswerInput.Chat chat && chat.Turns.Any(turn => turn.WithoutFiles is not null));

    private int MembersOf(CompletionSettings settings)
    {
        var listed = models.ConsensusOf(settings.Model);
        return (settings.Samples ?? listed?.Members.Count ?? 1) + ((settings.Escalate ?? listed?.Escalate) is null ? 0 : 1);
    }

    /// <summary>One answer may overshoot a budget, but many may not. So each gets at most its share of what is left.</summary>
    private async Task<AnswerRequest> ShareAsync(InferenceContext context, Charge charge, int answers)
    {
        long each = context.Request.Settings.MaxTokens ?? options.Value.MaxTokens;
        var admission = new Admission(Early: answers * Math.Min(each, MinShare));
        await budgets.AdmitAsync(charge, answers * each, admission, context.Meter, context.TellOfWaitAsync, context.Cancellation);
        return context.Request with { TokenCeiling = (int)Math.Max(1, (charge.Size + answers - 1) / answers) };
    }
}
