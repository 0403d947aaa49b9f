using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Pools.Experts;
using Mesh.Pools.Replicas;
using Router.Api.Http;
using Router.Api.Http.Json;

namespace Router.Api.Protocols.Ollama;

/// <summary><c>DELETE /api/delete</c>: removes an expert and its download, whole or not. People's own files stay.</summary>
internal sealed class OllamaDelete(ExpertDirectory experts, DownloadOrders orders, OllamaCreate created)
{
    public async Task DeleteAsync(HttpContext context)
    {
        var name = await RequestBody.ReadAsync(context, body => OllamaFields.ReadName(body));
        if (!await created.RemoveAsync(context, name))
            await DeleteExpertAsync(context, name);
        await PullProgress.SendSuccessAsync(context);
    }

    private async Task DeleteExpertAsync(HttpContext context, string name)
    {
        var path = experts.Named(name) is null ? OllamaPull.HubPathOf(name) : null;
        var known = experts.Named(path ?? name);
        if (known is { Expert: null })
            throw ApiErrors.Invalid("model", $"'{name}' is an ensemble, and cannot be deleted. Delete its models instead.");
        if (known?.Expert is { } expert)
            await RemoveAsync(context, expert.Id);
        else if (path is null || !await DiscardAsync(context, new() { Id = PulledNames.IdOf(path, name), ModelPath = path }))
            throw ApiErrors.NotFound($"model '{name}' not found", "model", "model_not_found");
    }

    private async Task RemoveAsync(HttpContext context, ExpertId id)
    {
        var proposal = $"mesh propose remove-expert {id}";
        await ChangeGuard.CheckRegistrationAsync(context, proposal);
        if (experts.Now.Wanted.Admitted.Any(spec => spec.Id == id) || experts.SpecOf(id) is { Source.Machine: not null, ListedBy: null })
            throw HttpErrors.ProposalRequired(proposal);
        var replicas = orders.Replicas.Where(row => row.Expert == id).ToArray();
        try
        {
            await experts.RemoveAsync(id, context.RequestAborted);
        }
        catch (SpecStoreException fault)
        {
            throw ApiErrors.NoStore(fault.Message);
        }
        await DeleteFilesAsync(replicas, DownloadAction.Delete);
    }

    /// <summary>An interrupted pull leaves no expert, so any worker may have its files.</summary>
    private async Task<bool> DiscardAsync(HttpContext context, ExpertSpec spec)
    {
        await ChangeGuard.CheckRegistrationAsync(context, $"mesh propose remove-expert {spec.Id}");
        var anywhere = new Replica(spec);
        var everywhere = experts.Workers.Select(worker => anywhere with { Hosts = [worker.Key] });
        return await DeleteFilesAsync(everywhere.DefaultIfEmpty(anywhere), DownloadAction.Discard);
    }

    /// <summary>A client that leaves does not stop this: without the expert, nobody could ask for it again.</summary>
    /// <returns>Whether there were any.</returns>
    private async Task<bool> DeleteFilesAsync(IEnumerable<Replica> replicas, DownloadAction action)
    {
        var reports = new List<DownloadReport>();
        foreach (var replica in replicas)
            reports.Add(await orders.RunAsync(replica, action, CancellationToken.None));
        return reports.Find(report => report.Failure is not null) is { } failed
            ? throw new HttpException(StatusCodes.Status502BadGateway,
                $"failed to delete the download: {failed.Failure} Run `mesh models remove` on the worker's machine.", "delete_failed")
            : reports.Exists(report => report.FreedBytes is not null);
    }
}
