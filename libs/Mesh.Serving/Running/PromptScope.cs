using System.Text.Json.Nodes;
using Mesh.Chat;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Steps;
using Mesh.Pools;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Mesh.Templates;
using Mesh.Templates.Refusals;

namespace Mesh.Serving.Running;

/// <summary>Decides who may reuse a prompt, and where it is kept. Users share only the system prompt and the tools.</summary>
internal static class PromptScope
{
    /// <summary>The stand-in for a question is one of these. A turn that began with it would become public.</summary>
    private const string StandIns = ".?!#%&+=@^~|";

    public static CacheScope Of(AnswerRun run, ReadOnlySpan<int> prompt)
    {
        var (request, settings) = (run.Plan.Request, run.Plan.Settings);
        CacheScope scope = request switch
        {
            // The answer itself is the owner, so only its own choices and parts share.
            { Settings.Caching: PromptCaching.Off } => new(CacheScope.OwnerOf(run.Plan.Id), 0, CacheKind.Salted),
            { Settings.CacheSalt: not null } => new(request.SaltedOwner, 0, CacheKind.Salted),
            { CacheOwner: 0, Settings.Caching: PromptCaching.Saved, IsPrivate: false } => default,
            { CacheOwner: 0 } or { Settings: { Kind: RequestKind.Background } or { Tier: ServiceTier.Batch } } =>
                new CacheScope(request.CacheOwner, 0).InMemory(),
            _ => new(request.CacheOwner, PublicLength(request.Input, settings, run.Model, run.Model.RequireTokenizer(), prompt), KindOf(request)),
        };
        return settings.Kind == RequestKind.Background ? scope.InBackground(settings.SpareOnly)
            : settings.Tier == ServiceTier.Batch ? scope.InMemory() with { Kind = CacheKind.Batch }
            : scope;
    }

    /// <summary>Only the template knows where the first turn begins. So it writes the system prompt and the tools again, before another question.</summary>
    public static int PublicLength(AnswerInput input, CompletionSettings settings, ModelLease model, ITokenizer tokenizer, ReadOnlySpan<int> prompt)
    {
        if (input is not AnswerInput.Chat { Turns: var turns })
            return 0;
        if (StandIns.Except(turns.Select(turn => turn.Content.AsSpan().TrimStart() is [var first, ..] ? first : ' ')).ToArray() is not [var standIn, ..])
            standIn = '\u00A7';
        var system = turns.TakeWhile(turn => turn is { Role: "system" or "developer", Images.Count: 0 });
        try
        {
            var start = TagDefaults.Turns([.. system, new("user", $"{standIn}")], model);
            return prompt.CommonPrefixLength(ChatPrompt.Encode(tokenizer, start, WithoutDocuments(settings.Form), ChatEnd.NewAnswer));
        }
        catch (Exception fault) when (fault is ApiException or TemplateException)
        {
            // The start alone is no prompt for this model, so all is private.
            return 0;
        }
    }

    /// <summary>A memory stays off the disk, where it would outlive its deletion.</summary>
    private static CacheKind KindOf(AnswerRequest request) =>
        request.Settings.Caching == PromptCaching.InMemory ? CacheKind.InMemory : request.IsPrivate ? CacheKind.PublicSaved : CacheKind.Saved;

    /// <summary>Some templates write a request's documents into the system prompt.</summary>
    private static AnswerForm WithoutDocuments(AnswerForm form)
    {
        if (form.Template?.ContainsKey("documents") != true)
            return form;
        var variables = (JsonObject)form.Template.DeepClone();
        variables.Remove("documents");
        return form with { Template = variables };
    }
}
