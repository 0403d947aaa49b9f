using Mesh.Contracts.Records;
using SelfPrompt.Agent.Proposing;

namespace SelfPrompt.Agent.Asking;

/// <summary><c>/selfprompt/questions</c>. Clients poll, so that no proxy's timeout cuts an answer that takes minutes.</summary>
internal static class QuestionEndpoints
{
    public static void AddQuestions(this IServiceCollection services) => services
        .AddSingleton<ModelKernels>().AddSingleton<Answerer>().AddSingleton<Questions>()
        .AddSingleton<BeginFollowUp>(provider => async (kind, stop) =>
            (await provider.GetRequiredService<Runs.Runs>().BeginAsync(Runs.Runs.NewId(), kind, null, "after a question", stop)).Run);

    public static void MapQuestions(this IEndpointRouteBuilder app)
    {
        var group = app.MapGroup("/selfprompt/questions");
        group.MapPost("", async (QuestionRequest request, Questions questions, CancellationToken stop) =>
        {
            var view = (await questions.BeginAsync(request, stop)).View;
            return TypedResults.Accepted($"/selfprompt/questions/{view.Id}", view);
        });
        group.MapGet("/{id}", (string id, int? seen, Questions questions, CancellationToken stop) =>
            questions.Find(id).PollAsync(seen ?? -1, stop));
        group.MapDelete("/{id}", (string id, Questions questions) => questions.Find(id).Stop("The question was cancelled."));
    }
}
