using System.Text.RegularExpressions;
using Mesh.Accounts.Users;
using Mesh.Chat.Text;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Hub;
using Mesh.Hub.Names;
using Mesh.Platform.Catalog;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Store.Settings;
using Microsoft.Extensions.Options;
using Router.Api.Http;
using Router.Api.Http.Json;
using Router.Api.Http.Security;
using Router.Api.Http.Sending;
using Router.Api.Protocols.Reading;

namespace Router.Api.Protocols.Ollama;

/// <summary><c>POST /api/pull</c>: registers a model of the hub as an expert and follows its download. A second pull updates it.</summary>
internal sealed partial class OllamaPull(
    ExpertDirectory experts, IPoolRules rules, Downloads downloads, ModelUpdates updates, AnswerBuffers buffers,
    IHostApplicationLifetime lifetime, IOptions<RouterOptions> options, TimeProvider time)
{
    private static readonly Download NotBegun = new(0, 0);

    public async Task PullAsync(HttpContext context)
    {
        var (name, streams, update, acceptsLoss) = await RequestBody.ReadAsync(context, body => (OllamaFields.ReadName(body),
            body.Flag("stream", otherwise: true), body.Flag("update", otherwise: true), Switches.Read(body, "accept_loss") == true));
        await PullProgress.SendAsync(context, buffers, name, streams, report => PullAsync(context, name, update, acceptsLoss, report));
    }

    /// <returns>What became of the update, for people.</returns>
    private async Task<string?> PullAsync(HttpContext context, string name, bool update, bool acceptsLoss, Func<Download, Task> report)
    {
        var path = experts.Named(name) is null ? HubPathOf(name) : null;
        var known = experts.Named(path ?? name);
        if (known is not null)
            ModelAccess.Of(context)?.Check(path ?? name);
        if (known is { Expert: null or { Model: not null, State: not ExpertState.Refused } })
        {
            await KeepAsync(context, known.Value.Expert?.Id);
            if (!update || known.Value.Expert is not { } had || experts.SpecOf(had.Id) is not { Source.Kind: SourceKind.Hub })
                return null;
            await report(NotBegun);
            var (now, outcome) = await UpdateAsync(context, had, name, acceptsLoss, report);
            return now.State == ExpertState.Refused ? throw Failed(name, now.Reason, StatusCodes.Status400BadRequest) : outcome;
        }
        var spec = known is { Expert: { } there } ? Again(there) : path is null ? null : new() { Id = PulledNames.IdOf(path, name), ModelPath = path };
        if ((known?.Expert?.Id ?? spec?.Id) is not { } id)
        {
            // As in Ollama, the stream has begun by now. Some clients do not show the message of a 404.
            await report(NotBegun);
            throw ApiErrors.NotFound($"model '{name}' not found. The mesh does not download from Ollama's registry. Pull a GGUF model as hf.co/OWNER/REPO[:QUANT], "
                + $"or one of {string.Join(", ", SuggestedModel.All.Select(model => model.Name))}, "
                + "or download it with Ollama and start the mesh with Mesh__Models=ollama:", "model", "model_not_found");
        }
        if (spec is not null)
        {
            Authentication.RequireAdmin(context);
            await ChangeGuard.CheckRegistrationAsync(context, $"mesh propose admit-expert {id} --model {spec.ModelPath}");
        }
        var (isOurs, isComplete) = (await downloads.EnterAsync(id, spec, context.RequestAborted), false);
        try
        {
            await report(NotBegun);
            var (expert, note) = (await FollowAsync(id, name, report, context.RequestAborted), default(string));
            // It may have come from the cache, and its publisher may have fixed a file that is refused.
            if (update)
            {
                isComplete = expert.State != ExpertState.Refused;
                (expert, note) = await UpdateAsync(context, expert, name, acceptsLoss, report);
            }
            if (expert is { State: ExpertState.Refused, MissingBytes: 0 })
                throw Failed(name, expert.Reason, StatusCodes.Status400BadRequest);
            isComplete = true;
            await KeepAsync(context, id);
            // Success would tell the client that it can ask now.
            if (expert.MissingBytes > 0)
                throw Failed(name, $"{expert.Reason} The mesh keeps it for machines that join; `mesh rm {id}` removes it.", StatusCodes.Status400BadRequest);
            return note == ModelUpdates.Current && known is null ? null : note;
        }
        finally
        {
            if (isOurs)
                await downloads.LeaveAsync(id, isComplete);
        }
    }

    private async Task<(ExpertStatus Expert, string? Note)> UpdateAsync(
        HttpContext context, ExpertStatus expert, string name, bool acceptsLoss, Func<Download, Task> report)
    {
        var outcome = await updates.UpdateAsync(context, expert.Id, acceptsLoss, report);
        return outcome.IsFailure ? throw Failed(name, outcome.Note)
            : (outcome.IsRestarted ? await FollowAsync(expert.Id, name, report, context.RequestAborted) : expert, outcome.Note);
    }

    /// <summary>
    /// A pulled model stays after a restart, also one that this start has named. But a pull of a model that is there never fails for lack of rights,
    /// and an entry with options stays the catalogue's.
    /// </summary>
    private async Task KeepAsync(HttpContext context, ExpertId? pulled)
    {
        if (pulled is not { } id || experts.IsKept(id) || !Authentication.IsAdmin(context) || !ChangeGuard.MayRegister(context)
            || experts.UntunedSpecOf(id) is not { Source.Kind: SourceKind.Hub, KeepAlive: null, Replicas: 1 } spec
            || spec != new ExpertSpec { Id = id, ModelPath = spec.ModelPath })
            return;
        try
        {
            await experts.KeepAsync(id, context.RequestAborted);
        }
        catch (SpecStoreException fault)
        {
            throw ApiErrors.NoStore(fault.Message);
        }
    }

    /// <summary>A model of the hub that was refused is tried again. Null for any other expert.</summary>
    private ExpertSpec? Again(ExpertStatus expert) =>
        expert.State == ExpertState.Refused && experts.UntunedSpecOf(expert.Id) is { } spec && spec.Source.Kind == SourceKind.Hub ? spec : null;

    /// <summary>Until the expert can answer, at once or after a load, waits for machines, or is refused.</summary>
    private async Task<ExpertStatus> FollowAsync(ExpertId id, string name, Func<Download, Task> report, CancellationToken cancellationToken)
    {
        var (told, toldAt, movedAt) = (NotBegun, time.GetTimestamp(), time.GetTimestamp());
        while (true)
        {
            var table = experts.Now;
            var expert = table.Find(new(id))?.Status ?? throw Failed(name, "Its expert was removed.");
            if (expert.Download?.Failure is { } failure)
                throw Failed(name, failure);
            if (expert.MissingBytes > 0 || expert.State == ExpertState.Refused)
                return expert;
            var total = told.Total > 0 ? told.Total : expert.Model?.Weights?.Bytes ?? 0;
            var now = expert.Model is not null ? new(total, total) : expert.Download ?? told;
            if (now != told)
                movedAt = time.GetTimestamp();
            if (now != told || time.GetElapsedTime(toldAt) >= KeepAlive.Interval)
            {
                (told, toldAt) = (now, time.GetTimestamp());
                await report(now);
            }
            if (expert is { Model: not null, State: ExpertState.Ready or ExpertState.Unloaded } or { Model.IsSplit: true })
                return expert;
            if (!rules.MaySpeak || lifetime.ApplicationStopping.IsCancellationRequested)
                throw rules.MaySpeak ? ApiErrors.Stopping() : ApiErrors.Halted();
            if (time.GetElapsedTime(movedAt) >= options.Value.LoadTimeout)
                throw Failed(name, $"There was no progress for {options.Value.LoadTimeout.TotalSeconds:0} s. {expert.Reason}".TrimEnd());
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, rules.Halted, lifetime.ApplicationStopping);
            await table.Replaced.WaitAsync(KeepAlive.Interval, time, stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    /// <returns>The <c>hf:</c> name; null for a name of another registry.</returns>
    public static string? HubPathOf(string name)
    {
        try
        {
            var path = HubAddress.ToName(Latest().Replace(name, ""), Environment.GetEnvironmentVariable(HubAddress.EndpointVariable));
            if (!ModelName.IsOfHub(path))
                return RegistryName().IsMatch(path) ? null : throw Invalid(name);
            _ = HubName.Parse(path);
            return HubPath().IsMatch(path) ? ModelName.Hub + path[ModelName.Hub.Length..] : throw Invalid(name);
        }
        catch (CatalogException fault)
        {
            throw ApiErrors.Invalid("model", $"invalid model name: {fault.Message}");
        }
        catch (HubException)
        {
            throw Invalid(name);
        }
    }

    private static ApiException Invalid(string name) => ApiErrors.Invalid("model",
        $"invalid model name '{name}'. Use hf.co/OWNER/REPO or hf.co/OWNER/REPO:QUANT, with letters, digits, '_' and single '-' and '.' in each part.");

    private static HttpException Failed(string name, string? reason, int status = StatusCodes.Status502BadGateway) =>
        new(status, $"failed to pull '{name}': {reason}", "pull_failed");

    /// <summary>Ollama's <c>[HOST/][NAMESPACE/]MODEL[:TAG]</c>.</summary>
    [GeneratedRegex(@"\A((\w[\w.:-]*/)?\w[\w-]*/)?\w[\w.-]*(:\w[\w.-]*)?\z", RegexOptions.ECMAScript)]
    private static partial Regex RegistryName();

    [GeneratedRegex(@":latest\z", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Latest();

    /// <summary>This makes it safe to show in a command.</summary>
    [GeneratedRegex(@"\A...[\w.-]+/[\w.@%:/+-]+\z")]
    private static partial Regex HubPath();
}
