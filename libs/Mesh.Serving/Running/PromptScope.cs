using Mesh.Contracts.Requests;
using Mesh.Contracts.Steps;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Mesh.Templates.Refusals;

namespace Mesh.Serving.Running;

/// <summary>Finds the token at which a prompt becomes private. Only the model's template knows where a turn begins, so the public start is written too.</summary>
internal static class PromptScope
{
    public static CacheScope Of(AnswerRun run, ReadOnlySpan<int> prompt) => run.Plan.Settings.Kind == RequestKind.Background
        ? OfCaller(run, prompt).InBackground(run.Plan.Settings.SpareOnly)
        : OfCaller(run, prompt);

    private static CacheScope OfCaller(AnswerRun run, ReadOnlySpan<int> prompt) => run.Plan.Request switch
    {
        // The answer itself is the owner, so only its own choices and parts share.
        { Settings.Caching: PromptCaching.Off } => new(run.Plan.Id.Aggregate(PromptMarks.Empty, (hash, c) => PromptMarks.Add(hash, c)) | 1, 0),
        { Settings: { Caching: PromptCaching.InMemory } or { Kind: RequestKind.Background }, CacheOwner: var owner } =>
            new CacheScope(owner, 0).InMemory(),
        { CacheOwner: 0 } => default,
        { IsPrivate: false, CacheOwner: var owner } => new(owner, CacheScope.Nowhere),
        { CacheOwner: var owner } => new(owner, prompt.CommonPrefixLength(PublicTokens(run))),
    };

    private static int[] PublicTokens(AnswerRun run)
    {
        if (run.Plan.Request is not { PublicStart: { } start } request)
            return [];
        try
        {
            return PromptWriter.Write(TagDefaults.Apply(request with { Input = start }, run.Model, run.Plan.MaxTokens), run.Model)[0];
        }
        catch (Exception fault) when (fault is ApiException or TemplateException)
        {
            // The start alone is no prompt for this model, so all is private.
            return [];
        }
    }
}
