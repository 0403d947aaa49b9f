using System.Security.Cryptography;
using System.Text;
using Mesh.Hub.Names;
using Mesh.Platform.Catalog;
using Mesh.Platform.Files;

namespace Mesh.Hub.Cache;

/// <summary>The projectors and draft heads of a repository that are on this machine. One that was downloaded later than its model may lie in a later version.</summary>
internal sealed class CachedCompanions(RepositoryFolder repository)
{
    /// <param name="isPinned">Only the model's own version counts.</param>
    public (Snapshot Snapshot, string File)? ProjectorOf(Snapshot own, ModelFile model, bool isPinned = false) =>
        Find(own, model, isPinned, ProjectorChoice.InRepository);

    /// <inheritdoc cref="ProjectorOf"/>
    public (Snapshot Snapshot, string File)? HeadOf(Snapshot own, ModelFile model, bool isPinned = false) =>
        Find(own, model, isPinned, HeadFiles.InRepository);

    /// <summary>Deletes a model, and its projector and head unless another model uses them.</summary>
    /// <param name="keepsForeign">A projector or head that the mesh did not download stays.</param>
    /// <returns>How many bytes are free now.</returns>
    public long RemoveWith(Snapshot own, ModelFile model, bool keepsForeign = false)
    {
        var companions = Array.FindAll(Of(own, model), its => !keepsForeign || repository.Own.Has(its.Snapshot, its.File));
        NoteFailure(model, null);
        return repository.Remove(own, model)
            + companions.Where(its => !IsUsed(its.Snapshot, its.File)).Sum(its => repository.Remove(its.Snapshot, new([its.File])));
    }

    /// <summary>Whether the file is the projector or the head of a model that is here.</summary>
    public bool IsUsed(Snapshot snapshot, string file) => repository.Snapshots()
        .Any(version => version.Models.SelectMany(other => Of(version, other)).Any(its => its.Snapshot.PathOf(its.File) == snapshot.PathOf(file)));

    /// <summary>Why the download of the model's projector failed, or null. It is kept on disk, because a start does not ask the hub about a model that is here.</summary>
    public string? FailureOf(ModelFile model) => File.Exists(NoteOf(model)) ? BestEffort.Try(() => File.ReadAllText(NoteOf(model))) : null;

    /// <param name="reason">Null: it has not failed.</param>
    public void NoteFailure(ModelFile model, string? reason)
    {
        try
        {
            if (reason is null)
                File.Delete(NoteOf(model));
            else
                DurableFile.Write(Path.Combine(Directory.CreateDirectory(repository.Folder).FullName, NameOf(model)), Encoding.UTF8.GetBytes(reason));
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            // The model works without the note.
        }
    }

    private (Snapshot Snapshot, string File)[] Of(Snapshot own, ModelFile model) =>
        [.. new[] { ProjectorOf(own, model), HeadOf(own, model) }.OfType<(Snapshot, string)>()];

    private (Snapshot, string)? Find(Snapshot own, ModelFile model, bool isPinned, Func<string, IReadOnlyList<string>, string?> choose)
    {
        foreach (var snapshot in (isPinned ? [] : repository.Snapshots()).Prepend(own))
            if (choose(model.Path, [.. snapshot.Models.Select(file => file.Path)]) is { } file)
                return (snapshot, file);
        return null;
    }

    private string NoteOf(ModelFile model) => Path.Combine(repository.Folder, NameOf(model));

    private static string NameOf(ModelFile model) => $".no-projector-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(model.Path)), 0, 8)}";
}
