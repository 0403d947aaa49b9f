using Mesh.Joining.Local;
using Mesh.Runner;
using Mesh.Runner.Experts;
using Mesh.Tunnels;

namespace Mesh.Joining.Fetching;

/// <summary>Gives the home the files of a model that it has lost. Only an own machine does, and only of the models that it offers.</summary>
internal sealed class HeldFiles(MachineModels models, ModelRunner runner, ModelIdentities identities, FileHashes hashes)
{
    /// <summary>A piece at a time leaves the tunnel free for answers. It is less than the gateway reads of one reply.</summary>
    private const int PieceBytes = 512 << 10;

    public static void Map(WebApplication app, MachineModels models)
    {
        app.MapGet("/experts/{name}/files", (string name, CancellationToken aborted) => Held().ListAsync(name, aborted));
        app.MapGet("/experts/{name}/files/{file:int:min(0)}/{offset:long:min(0)}",
            (string name, int file, long offset, CancellationToken aborted) => Held().ReadAsync(name, file, offset, aborted));

        HeldFiles Held() => ActivatorUtilities.CreateInstance<HeldFiles>(app.Services, models);
    }

    private async Task<IResult> ListAsync(string name, CancellationToken cancellationToken)
    {
        var files = new List<OfferedFile>();
        foreach (var path in PathsOf(name))
            files.Add(new(await hashes.OfAsync(path).WaitAsync(cancellationToken), new FileInfo(ModelRoots.RealPath(path)).Length));
        return files.Count == 0 ? Results.NotFound() : Results.Json(files);
    }

    private async Task<IResult> ReadAsync(string name, int file, long offset, CancellationToken cancellationToken)
    {
        if (PathsOf(name).ElementAtOrDefault(file) is not { } path)
            return Results.NotFound();
        using var handle = File.OpenHandle(path, share: FileShare.Read | FileShare.Delete);
        var piece = new byte[PieceBytes];
        return Results.Bytes(piece.AsMemory(0, await RandomAccess.ReadAsync(handle, piece, offset, cancellationToken)));
    }

    /// <param name="name">In the mesh.</param>
    private string[] PathsOf(string name) => models.Membership.IsOwn
        && models.All.FirstOrDefault(model => !model.IsServer && model.Replica?.Value == name) is { } offered
        && runner.Find(offered.Spec.Id) is { Card: { } card } expert ? identities.PathsOf(expert.Spec, card) : [];
}
