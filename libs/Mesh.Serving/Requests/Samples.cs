using Mesh.Contracts.Experts;
using Mesh.Sampling;

namespace Mesh.Serving.Requests;

/// <summary>Several answers of one model to one request, as a consensus and a race take them.</summary>
internal static class Samples
{
    /// <summary>Usual for self-consistency (Wang et al. 2022).</summary>
    private const float Temperature = 0.7f;

    /// <summary>The first sample is the answer that the request would get alone. The others must be able to differ from it.</summary>
    public static IEnumerable<AnswerRequest> Of(AnswerRequest request, int count, ModelTag? model)
    {
        var (asked, tag) = (request.Settings.Sampling, model?.Parameters);
        var drawn = asked;
        if ((asked.Unset.HasFlag(SamplingFields.Temperature) ? tag?.Sampling?.Temperature : asked.Temperature) == 0)
            drawn = drawn with { Temperature = Temperature, Unset = drawn.Unset & ~SamplingFields.Temperature };
        if ((asked.Unset.HasFlag(SamplingFields.TopK) ? tag?.Sampling?.TopK : asked.TopK) == 1)
            drawn = drawn with { TopK = 0, Unset = drawn.Unset & ~SamplingFields.TopK };
        var seed = asked.Unset.HasFlag(SamplingFields.Seed) ? tag?.Seed : asked.Seed;
        for (var i = 0; i < count; i++)
        {
            var sampling = i == 0 ? asked : seed is null ? drawn : drawn with { Seed = unchecked(seed + i), Unset = drawn.Unset & ~SamplingFields.Seed };
            yield return request with { Settings = request.Settings with { Sampling = sampling } };
        }
    }

    /// <returns>The field that asks for more than one answer to one prompt, and why samples cannot give that. Null: there is none.</returns>
    public static (string Field, string Reason)? ConflictOf(AnswerRequest request, string what) => request switch
    {
        { Settings.Choices: > 1 } => ("n", $"{what} gives one answer to one prompt."),
        { Settings.Candidates: > 1 } => ("best_of", $"{what} gives one answer to one prompt."),
        { Input: AnswerInput.Text { Texts.Count: not 1 } } => (request.Input.Field, $"{what} gives one answer to one prompt."),
        { Settings.Echo: true } => ("echo", $"{what} gives its answer without the prompt."),
        { Settings.Labels.Override: not null } => ("mesh.override", $"an override allows one answer, but {what} writes several."),
        _ => null,
    };
}
