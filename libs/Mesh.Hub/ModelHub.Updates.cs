using Mesh.Hub.Cache;
using Mesh.Hub.Http;
using Mesh.Hub.Names;
using Mesh.Hub.Presets;
using Mesh.Hub.Progress;

namespace Mesh.Hub;

/// <summary>How a model on this machine compares with the hub's. With neither value it is up to date.</summary>
/// <param name="Newer">The hub's other version, by its commit and file.</param>
/// <param name="Unchecked">Why they could not be compared, in sentences.</param>
public sealed record UpdateCheck(HubName? Newer = null, string? Unchecked = null);

/// <summary>Updates. A name means its old files until all new ones are whole and checked.</summary>
public sealed partial class ModelHub
{
    /// <summary>The model is here already, so nobody should wait long for a hub that is silent.</summary>
    private static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Gets the path of a new version before that replaces the old one. It refuses it with a <see cref="HubException"/>.</summary>
    public Func<string, Task>? CheckUpdate { get; init; }

    /// <summary>An update refuses any other <see cref="UpdateCheck.Newer"/>. Null: it takes the newest.</summary>
    public HubName? OnlyVersion { get; init; }

    /// <summary>Asks the hub about a model that is here. It downloads nothing, except a projector or a head that the model lacks.</summary>
    public async Task<UpdateCheck> CheckAsync(HubName name, IProgress<HubProgress>? progress, CancellationToken cancellationToken) =>
        (await CompareAsync(name, progress, cancellationToken)).Check;

    /// <summary>As <see cref="CheckAsync"/>, and takes a newer version. <see cref="ModelCache.RemoveReplaced"/> deletes the old one.</summary>
    /// <exception cref="HubException">There is a newer version, but it cannot be had or used. The old one stays.</exception>
    public Task<UpdateCheck> UpdateAsync(HubName name, IProgress<HubProgress>? progress, CancellationToken cancellationToken) =>
        UpdateAsync(name, publishes: true, progress, cancellationToken);

    /// <summary>Downloads a newer version for <see cref="ModelCache.FindStaged"/>. The name still means the old one.</summary>
    /// <exception cref="HubException">There is a newer version, but it cannot be had or used.</exception>
    public Task<UpdateCheck> StageAsync(HubName name, IProgress<HubProgress>? progress, CancellationToken cancellationToken) =>
        UpdateAsync(name, publishes: false, progress, cancellationToken);

    private async Task<UpdateCheck> UpdateAsync(HubName name, bool publishes, IProgress<HubProgress>? progress, CancellationToken cancellationToken)
    {
        var (check, offer) = await CompareAsync(name, progress, cancellationToken);
        if (offer is null)
            return check;
        if (OnlyVersion is { } wanted && wanted != check.Newer)
            throw new HubException(HubFault.Missing, $"The hub's version of {name} has changed again. Pull it once more.");
        var folder = _cache.RepositoryOf(name.Repository);
        using var turn = await LockFile.TakeAsync(folder.Lock(PullNotes.KeyOf(name)), () => { }, _time, cancellationToken);
        // Another process may have updated or removed it meanwhile.
        var (own, model) = _cache.LocateBest(name) ?? throw new HubException(HubFault.Missing, $"{name} was removed.");
        if (await IsCurrentAsync(name, own, model, offer, cancellationToken))
            return check;
        await RunningPull.RunAsync(folder, name, model.Path, offer.Pending,
            token => StageAsync(name, own, model, offer, progress, token), _time, cancellationToken);
        if (!publishes)
            return check;
        var replaced = (folder.Notes.Of(name)?.Replaced ?? []).Append(new(own.Commit, model.Path))
            .Except([new(offer.Listing.Commit, offer.Model.Path)]);
        folder.Notes.Write(name, model.Path, offer.Pending, replaced);
        folder.Publish(folder.Notes.StagingOf(name), offer.Listing.Commit, [.. offer.Files.Select(file => file.Path).Reverse()]);
        folder.SetRef(offer.Revision, offer.Listing.Commit);
        folder.Notes.Write(name, offer.Model.Path);
        return check;
    }

    /// <returns>An offer only if it is newer.</returns>
    private async Task<(UpdateCheck Check, Offer? Offer)> CompareAsync(
        HubName name, IProgress<HubProgress>? progress, CancellationToken cancellationToken)
    {
        if (_cache.LocateBest(name) is not var (own, model) || PresetBase.Of(name) is not null)
            return (new(), null);
        if (_settings.IsOffline || ModelCopy.IsCopy(_cache.RepositoryOf(name.Repository), name, own, model))
            return Unchecked(_settings.IsOffline ? Offline : "It was copied from a file.");
        using var deadline = new CancellationTokenSource(CheckTimeout, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        Offer offer;
        try
        {
            offer = await DescribeAsync(name, RetriesFor(name, null), either.Token, model);
            offer = offer with { Projector = await DescribeProjectorAsync(name, offer, either.Token) };
            offer = await WithHeadAsync(name, offer, either.Token);
        }
        catch (Exception fault) when (fault is HubException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return Unchecked(fault is HubException ? fault.Message : $"The hub gave no answer in {CheckTimeout.TotalSeconds:0} s.");
        }
        if (!await IsCurrentAsync(name, own, model, offer, cancellationToken))
            return (new(name.WithFile(offer.Model.Path) with { Revision = offer.Listing.Commit }), offer);
        var lacking = offer with
        {
            Parts = [],
            Projector = _cache.ProjectorOf(name).Path is null ? offer.Projector : null,
            Head = _cache.HeadOf(name) is null ? offer.Head : null,
        };
        await DownloadCompanionsAsync(name, lacking, progress, cancellationToken);
        return (new(), null);

        static (UpdateCheck, Offer?) Unchecked(string why) => (new(Unchecked: $"Could not check for updates. {why}"), null);
    }

    /// <summary>By the files' contents: most commits change only the README or another quantization.</summary>
    private async Task<bool> IsCurrentAsync(HubName name, Snapshot own, ModelFile model, Offer offer, CancellationToken cancellationToken)
    {
        foreach (var (path, file) in Pairs(name, own, model, offer))
            if (!await Snapshot.HasContentAsync(path, file, own.Commit == offer.Listing.Commit, cancellationToken))
                return false;
        return model.Parts.Count == offer.Parts.Count;
    }

    /// <summary>Each file that is here, with its counterpart on the hub.</summary>
    private IEnumerable<(string Path, RemoteFile File)> Pairs(HubName name, Snapshot own, ModelFile model, Offer offer)
    {
        var parts = model.Parts.Select(own.PathOf).Zip(offer.Parts);
        if ((_cache.HeadOf(name), offer.Head) is ({ } here, { } head))
            parts = parts.Append((here, head));
        return (_cache.ProjectorOf(name).Path, offer.Projector) is ({ } path, { } file) ? parts.Append((path, file)) : parts;
    }

    private async Task StageAsync(
        HubName name, Snapshot own, ModelFile model, Offer offer, IProgress<HubProgress>? progress, CancellationToken cancellationToken)
    {
        var folder = _cache.RepositoryOf(name.Repository);
        var staging = folder.Notes.StagingOf(name);
        // A staged file says nothing of its version, so one that an interrupted update has left is checked again.
        foreach (var file in offer.Files.Where(file => File.Exists(staging.PathOf(file.Path))))
            if (!await Snapshot.HasContentAsync(staging.PathOf(file.Path), file, isSameCommit: false, cancellationToken))
                File.Delete(staging.PathOf(file.Path));
        MustFit(folder, staging, offer.Files);
        // Without links an unchanged file has no blob. Its copy is a download with nothing left to fetch.
        foreach (var (path, file) in Pairs(name, own, model, offer).Where(pair => !folder.Has(staging, pair.File.Path, pair.File.ETag)))
            if (await Snapshot.HasContentAsync(path, file, isSameCommit: false, cancellationToken))
                await ModelCopy.CopyAsync(path, folder.Partial(file.ETag), cancellationToken);
        await FetchAsync(name, staging, offer.Files, 0, progress, cancellationToken);
        try
        {
            if (Snapshot.IsGguf(new(own.PathOf(model.Path))) && !offer.Files.All(file => Snapshot.IsGguf(new(staging.PathOf(file.Path)))))
                throw new HubException(HubFault.Corrupt, $"The hub's new version of {name} is not a GGUF file.");
            await (CheckUpdate?.Invoke(staging.PathOf(offer.Model.Path)) ?? Task.CompletedTask);
        }
        catch (HubException)
        {
            folder.Notes.Write(name, model.Path);
            UnfinishedDownloads.Discard(folder, name, offer.Pending);
            throw;
        }
    }
}
