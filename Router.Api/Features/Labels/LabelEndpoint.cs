using Mesh.Contracts.Labels;
using Mesh.Contracts.Requests;
using Mesh.Features;
using Mesh.Features.Labels;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;

namespace Router.Api.Features.Labels;

/// <summary><c>POST /mesh/labels</c>: what is known of answers by now. One that was fine when it was given may be quarantined since.</summary>
internal static class LabelEndpoint
{
    private const int MaxCompletions = 512, MaxId = 128;

    public static void AddLabels(this IServiceCollection services) =>
        services.AddSingleton<AnswerLabels>().AddSingleton<OverrideService>()
            .AddSingleton<IKnownLabels>(provider => provider.GetRequiredService<AnswerLabels>())
            .AddSingleton<IValueQuarantine>(provider => provider.GetRequiredService<AnswerLabels>());

    public static void MapLabels(this IEndpointRouteBuilder app) =>
        app.MapPost("/mesh/labels", FindAsync).Describe<LabelsRequest, LabelsResponse>("Mesh", "Returns the current labels of answers.");

    private static async Task FindAsync(HttpContext context, AnswerLabels answers)
    {
        string[] ids;
        using (var document = await RequestBody.ReadAsync(context.Request, context.RequestAborted))
        {
            var list = new JsonFields(document.RootElement).Array("completions", MaxCompletions) ?? throw ApiErrors.Missing("completions");
            ids = [.. list.EnumerateArray().Select((id, i) => JsonFields.TextOf(id, $"completions[{i}]")).Where(id => id.Length <= MaxId).Distinct()];
        }
        await answers.CatchUpAsync(context.RequestAborted);
        await context.SendJsonAsync(json =>
        {
            json.WriteStartObject();
            json.WriteStartArray("labels"u8);
            foreach (var id in ids)
                if (answers.Of(id) is { } known)
                {
                    json.WriteStartObject();
                    json.WriteString("completion"u8, id);
                    json.WriteString("label"u8, known.Label.Name());
                    json.WriteString("reason"u8, known.Reason);
                    json.WriteEndObject();
                }
            json.WriteEndArray();
            json.WriteEndObject();
        });
    }
}
