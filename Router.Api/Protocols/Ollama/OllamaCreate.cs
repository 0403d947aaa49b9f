using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Governance;
using Mesh.Governance.Operations;
using Mesh.Platform.Catalog;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Router.Api.Http;
using Router.Api.Http.Json;
using Router.Api.Http.Sending;

namespace Router.Api.Protocols.Ollama;

/// <summary><c>POST /api/create</c> and <c>POST /api/copy</c>: a named model that shares the weights of another.</summary>
internal sealed class OllamaCreate(ExpertDirectory experts, ModelDirectory models, AdapterBlobs blobs, AnswerBuffers buffers, TimeProvider time)
{
    /// <summary>Every router reads all of them whenever the store changes.</summary>
    private const int MaxBytes = 128 * 1024;

    public async Task CreateAsync(HttpContext context)
    {
        var request = await RequestBody.ReadAsync(context, CreateRequest.Read);
        var (model, notes) = await DraftAsync(request, context.RequestAborted);
        if (request.IsDryRun)
        {
            var operation = JsonSerializer.SerializeToElement<Operation>(new CreateModel(model), GovernanceJson.Default.Operation);
            await context.Response.WriteAsJsonAsync(new { status = notes, operation }, context.RequestAborted);
            return;
        }
        await StoreAsync(context, model);
        await PullProgress.SendAsync(context, buffers, model.Name, request.Streams, _ => Task.FromResult(notes));
    }

    public async Task CopyAsync(HttpContext context)
    {
        var request = await RequestBody.ReadAsync(context, body =>
            new CreateRequest(body.RequiredText("destination", CreateRequest.MaxName), body.RequiredText("source", CreateRequest.MaxName)));
        await StoreAsync(context, (await DraftAsync(request, context.RequestAborted)).Model);
        await PullProgress.SendSuccessAsync(context);
    }

    /// <summary>Removes only the name and what it adds.</summary>
    /// <returns>False: no created model has that name.</returns>
    public async Task<bool> RemoveAsync(HttpContext context, string name)
    {
        if (experts.FindNamed(name) is not { } entry)
            return false;
        await ChangeAsync(context, entry, $"mesh propose remove-model {entry.Model.Name}",
            () => experts.RemoveNamedAsync(name, context.RequestAborted));
        blobs.Release(entry.Model);
        return true;
    }

    /// <summary>As in Ollama, it inherits what the request does not set, and does not follow later changes of its parent.</summary>
    private async Task<(NamedModel Model, string? Notes)> DraftAsync(CreateRequest request, CancellationToken cancellationToken)
    {
        var name = NamedModel.Plain(request.Name);
        if (!NamedModel.IsName(name))
            throw ApiErrors.Invalid("model", $"'{name}' is not a valid name for a model. {NamedModel.NameRule}");
        if (experts.FindNamed(name) is null && experts.NamedOrServer(name) is not null)
            throw ApiErrors.Invalid("model", $"The mesh already has a model that is called '{name}'. Choose another name.");
        var (parent, tag) = await ParentAsync(request.From, cancellationToken);
        var made = experts.FindNamed(request.From)?.Model;
        var expert = made?.Expert ?? experts.ExpertOf(parent.Id);
        var hasFiles = experts.SpecOf(expert) is { Source.RunsOnWorker: true };
        if (request.Adapters.Length > 0 && !hasFiles)
            throw ApiErrors.Invalid("adapters", $"'{request.From}' runs on a joined machine or another server, so it cannot get an adapter.");
        var adapters = (made?.Adapters ?? []).Union(request.Adapters.Select(digest =>
            blobs.Find(digest) ?? throw ApiErrors.Invalid("adapters", $"The adapter {digest} has not been uploaded.")));
        var unused = request.Template is not { } template ? null
            : hasFiles && experts.Find(expert)?.Model is { PromptFormat: null } ? NamedTags.Translate(template).Fault
            : "the model has a chat template of its own";
        var model = new NamedModel(name, expert, time.GetUtcNow().ToUnixTimeSeconds())
        {
            Parent = request.From,
            System = request.System ?? tag?.System,
            Messages = OrNull(request.Messages) ?? OrNull(tag?.Messages ?? []),
            Parameters = OrNull([.. (tag?.Parameters.Written ?? []).Where(old => request.Parameters.All(one => one.Name != old.Name)),
                .. request.Parameters]),
            License = request.License ?? made?.License,
            Template = (unused is null ? request.Template : null) ?? made?.Template,
            Adapters = OrNull(adapters),
        };
        if (!model.IsWellFormed || JsonSerializer.SerializeToUtf8Bytes(model).Length > MaxBytes)
            throw ApiErrors.Invalid(null, $"A model can have at most {NamedModel.MaxAdapters} adapters and {MaxBytes / 1024} KiB of text.");
        string[] notes =
        [
            .. request.Notes, .. NamedTags.TagOf(model).Notes,
            .. unused is null ? [] : (string[])[$"The Modelfile's TEMPLATE is not used, because {unused}."],
        ];
        return (model, notes.Length > 0 ? string.Join(' ', notes) : null);
    }

    private async Task<(ExpertStatus Expert, ModelTag? Tag)> ParentAsync(string from, CancellationToken cancellationToken)
    {
        var target = models.Find(from);
        if (target.Expert is not { } expert)
            throw ApiErrors.Invalid("from", $"'{from}' is an ensemble, and has no weights of its own. Name one of its models: "
                + $"{string.Join(", ", models.Describe(target).Members.Take(8).Select(member => experts.NameOf(member.Id)))}.");
        await ReadHeaderAsync(from, cancellationToken);
        return (expert, target.Tag);
    }

    private async Task StoreAsync(HttpContext context, NamedModel model)
    {
        var before = experts.FindNamed(model.Name);
        await ChangeAsync(context, before, $"mesh propose create {model.Name} -f Modelfile", () => experts.CreateAsync(model, context.RequestAborted));
        try
        {
            await ReadHeaderAsync(model.Name, context.RequestAborted);
        }
        catch (ApiException refusal) when (experts.Find(model.Answerer) is { State: ExpertState.Refused } refused)
        {
            await (before is null ? experts.RemoveNamedAsync(model.Name, default) : experts.CreateAsync(before.Model, default));
            blobs.Release(model);
            throw ApiErrors.Invalid("adapters", $"'{model.Name}' was not created. {refused.Reason ?? refusal.Message}");
        }
        blobs.Release(before?.Model);
    }

    private async Task ReadHeaderAsync(string name, CancellationToken cancellationToken)
    {
        using var lease = await models.LeaseAsync(name, new(ModelUse.Inspect), cancellationToken);
    }

    private static async Task ChangeAsync(HttpContext context, NamedEntry? existing, string proposal, Func<Task> change)
    {
        await ChangeGuard.CheckRegistrationAsync(context, proposal);
        try
        {
            await (existing is { IsVoted: true } ? throw HttpErrors.ProposalRequired(proposal) : change());
        }
        catch (SpecStoreException fault)
        {
            throw ApiErrors.NoStore(fault.Message);
        }
    }

    private static T[]? OrNull<T>(IEnumerable<T> items) => items.ToArray() is { Length: > 0 } all ? all : null;
}
