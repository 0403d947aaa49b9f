using Mesh.Hub.Cache;
using Mesh.Hub.Http;
using Mesh.Hub.Names;
using Mesh.Hub.Presets;
using Mesh.Hub.Progress;
using Mesh.Platform.Catalog;

namespace Mesh.Hub;

/// <summary>A model's projector. A failure is noted for <see cref="ModelCache.ProjectorOf"/> and not thrown: the model still serves text.</summary>
public sealed partial class ModelHub
{
    /// <summary>For a model that is here already, which most likely has no projector.</summary>
    private static readonly TimeSpan ListingTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Whether the download of a model brings its projector too.</summary>
    public bool WithProjectors { get; init; } = true;

    /// <summary>Downloads the projector of a model that is on this machine without one, if the hub answers and has one.</summary>
    /// <returns>Whether it has got one.</returns>
    public async Task<bool> AddProjectorAsync(HubName name, IProgress<HubProgress>? progress = null, CancellationToken cancellationToken = default)
    {
        if (_settings.IsOffline || PresetBase.Of(name) is not null || _cache.ProjectorOf(name).Path is not null || _cache.LocateBest(name) is not var (_, model))
            return false;
        // A file that was copied into the cache is on no branch, and the hub is never asked about it.
        if (_cache.RepositoryOf(name.Repository).Snapshots(name.Revision ?? RepositoryFolder.Main) is [])
            return false;
        using var deadline = new CancellationTokenSource(ListingTimeout, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        Listing listing;
        try
        {
            listing = await _api.ListAsync(name, RetriesFor(name, null), either.Token);
        }
        catch (Exception fault) when (fault is HubException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return false;
        }
        return await DownloadProjectorAsync(name, new(name.Revision ?? RepositoryFolder.Main, listing, model, []), progress, cancellationToken) > 0;
    }

    /// <param name="offer">Its parts are still to come. They keep their room on the disk, and count in the progress.</param>
    /// <returns>The projector's bytes; 0: there is none, or it failed.</returns>
    private async Task<long> DownloadProjectorAsync(HubName name, Offer offer, IProgress<HubProgress>? progress, CancellationToken cancellationToken)
    {
        if (ProjectorChoice.InRepository(offer.Model.Path, offer.Listing.Files) is not { } path)
            return 0;
        var (folder, retries) = (_cache.RepositoryOf(name.Repository), RetriesFor(name, progress));
        var (snapshot, projectors) = (folder.SnapshotOf(offer.Listing.Commit), new CachedProjectors(folder));
        try
        {
            var file = await _api.DescribeAsync(name.Repository, offer.Listing.Commit, path, retries, cancellationToken);
            MustFit(folder, snapshot, [file, .. offer.Parts]);
            var total = file.Bytes + offer.Parts.Sum(part => part.Bytes);
            await new FileDownload(_api, folder, name.Repository, retries, _time) { AnswerBytes = AnswerBytes, Link = Link }
                .FetchAsync(file, snapshot, bytes => progress?.Report(new(path, bytes, total)), cancellationToken);
            projectors.NoteFailure(offer.Model, null);
            return file.Bytes;
        }
        catch (Exception fault) when (fault is HubException or IOException or UnauthorizedAccessException)
        {
            projectors.NoteFailure(offer.Model, $"The projector '{path}' was not downloaded. {fault.Message}");
            return 0;
        }
    }
}
