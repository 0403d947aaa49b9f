using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Features.Learning.Reports;
using Mesh.Features.Learning.Storage;
using Mesh.Features.Learning.Teaching;
using Mesh.Learning.Evaluation;
using Mesh.Store;
using Microsoft.AspNetCore.Http.HttpResults;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;

namespace Router.Api.Features.Learning;

/// <summary><c>/mesh/learning</c>: what feedback changed, and people's own feedback, to read and to take back.</summary>
internal static class LearningEndpoints
{
    private const string Query = " Filter with the query parameters person or all=true (admins only), completion_id, since and until.";
    private static readonly ReadOnlyMemory<byte> NewLine = "\n"u8.ToArray();

    public static void MapLearning(this IEndpointRouteBuilder app)
    {
        app.MapGet("/mesh/learning", Status).Describe<LearningStatus>("Learning", "Shows what feedback has changed.");
        app.MapGet("/mesh/learning/evaluation", EvaluateAsync).ForAdmins()
            .Describe<TrafficEvaluation>("Learning", "Estimates how often past answers would have been liked with learning, without it, and without selected feedback." + Query);
        app.MapGet("/mesh/learning/feedback", ExportAsync).Produces<string>(contentType: "application/x-ndjson")
            .Describe("Learning", "Exports the training examples made from the caller's feedback, as JSON Lines." + Query);
        app.MapGet("/mesh/feedback", ExportTextsAsync).Produces<string>(contentType: "application/x-ndjson")
            .Describe("Learning", "Exports the caller's feedback as it was sent, including texts, as JSON Lines." + Query);
        app.MapDelete("/mesh/learning/feedback", ForgetAsync).Describe<Forgotten>("Learning", "Deletes the caller's feedback and what was learned from it." + Query);
    }

    private static JsonHttpResult<LearningStatus> Status(HttpContext context, LearningReports reports) =>
        TypedResults.Json(reports.Status(FeedbackQuery.Own(context)), LearningJson.Default.LearningStatus);

    private static async Task<JsonHttpResult<TrafficEvaluation>> EvaluateAsync(HttpContext context, LearningReports reports, TrainingSet book)
    {
        var choice = FeedbackQuery.Read(context, otherwise: null);
        await RefreshAsync(book, context.RequestAborted);
        return TypedResults.Json(reports.Evaluate(context.Request.Query.Count == 0 ? null : choice, context.RequestAborted), LearningJson.Default.TrafficEvaluation);
    }

    private static async Task ExportAsync(HttpContext context, TrainingSet book)
    {
        var choice = FeedbackQuery.Read(context, FeedbackQuery.CallerOf(context));
        await RefreshAsync(book, context.RequestAborted);
        context.Response.ContentType = "application/x-ndjson";
        foreach (var lesson in book.Lessons.Where(choice.Holds))
        {
            await JsonSerializer.SerializeAsync(context.Response.Body, lesson, LearningJson.Default.Lesson, context.RequestAborted);
            await context.Response.Body.WriteAsync(NewLine, context.RequestAborted);
        }
    }

    private static async Task ExportTextsAsync(HttpContext context, RatingStore ratings)
    {
        var choice = FeedbackQuery.Read(context, FeedbackQuery.CallerOf(context));
        context.Response.ContentType = "application/x-ndjson";
        await foreach (var line in ratings.ReadAsync(choice, context.RequestAborted))
            await context.Response.WriteAsync(line + "\n", context.RequestAborted);
    }

    private static async Task<JsonHttpResult<Forgotten>> ForgetAsync(HttpContext context, Trainer trainer, RatingStore ratings)
    {
        var choice = FeedbackQuery.Read(context, FeedbackQuery.CallerOf(context));
        try
        {
            var lessons = await trainer.ForgetAsync(choice.Holds, context.RequestAborted);
            return TypedResults.Json(
                new Forgotten(lessons, await ratings.RemoveAsync(choice.Where, context.RequestAborted)), LearningJson.Default.Forgotten);
        }
        catch (StateStoreException fault)
        {
            throw Unavailable("Some of the feedback was not deleted. Repeat the request.", fault);
        }
    }

    private static async Task RefreshAsync(TrainingSet book, CancellationToken cancellationToken)
    {
        try
        {
            await book.RefreshAsync(cancellationToken);
        }
        catch (StateStoreException fault)
        {
            throw Unavailable("The feedback cannot be read.", fault);
        }
    }

    private static ApiException Unavailable(string what, StateStoreException fault) =>
        new(ErrorKind.Unavailable, $"{what} {fault.Message}", code: "state_unavailable") { RetryAfter = TimeSpan.FromSeconds(5) };
}
