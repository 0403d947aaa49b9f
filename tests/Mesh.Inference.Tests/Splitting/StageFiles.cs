using Mesh.Contracts.Experts;
using Mesh.Inference.Splitting;

namespace Mesh.Inference.Tests.Splitting;

internal static class StageFiles
{
    /// <summary>All that are allowed, by their first layer.</summary>
    public static IEnumerable<LayerRange> Ranges(SplitModel model) =>
        Enumerable.Range(0, model.Layers).SelectMany(first => Enumerable.Range(1, model.Layers - first).Select(count => new LayerRange(first, count))).Where(model.Allows);

    /// <returns>The path.</returns>
    public static string Write(StageFile stage, string path)
    {
        using var file = File.OpenHandle(path, FileMode.Create, FileAccess.Write);
        RandomAccess.SetLength(file, stage.Length);
        var buffer = new byte[stage.Pieces.Max(piece => piece.Length)];
        foreach (var (piece, (offset, length)) in stage.Pieces.Index())
        {
            stage.Read(piece, buffer.AsSpan(0, length));
            RandomAccess.Write(file, buffer.AsSpan(0, length), offset);
        }
        return path;
    }
}
