using Mesh.Inference.Gguf;
using Mesh.Inference.Native;
using Mesh.Platform.Catalog;

namespace Mesh.Inference.Loading;

/// <summary>A model's weights, of which a process has one copy for each file, however many experts use them: those on standby and those with adapters too. They go with the last user.</summary>
internal sealed class SharedWeights : IDisposable
{
    private static readonly Dictionary<Key, SharedWeights> All = [];
    private readonly Key _key;
    private ModelHandle? _model;
    private WeightsPlace? _place;
    private int _users;

    private SharedWeights(Key key) => _key = key;

    public ModelHandle Model => _model!;

    public WeightsSplit Split => _place!.Split;

    /// <summary>Waits while another user loads the same file.</summary>
    /// <param name="progress">Gets 0 to 1; answering false cancels.</param>
    /// <exception cref="ModelLoadException">llama.cpp refused the file, or loading was cancelled.</exception>
    public static SharedWeights Take(
        string path, GgufFile file, KernelSet kernels, GpuLoad load, bool withHead, LongRope? rope, Func<float, bool> progress)
    {
        // A file that was replaced is another one.
        var key = new Key(FileStamp.Of(path).Id, kernels, load.Wish.Max, load.Wish.IsExact, load.Wish.LeavesExperts, withHead, rope);
        SharedWeights? weights;
        lock (All)
        {
            if (!All.TryGetValue(key, out weights))
                All[key] = weights = new(key);
            weights._users++;
        }
        try
        {
            lock (weights._key)
                if (weights._model is null)
                {
                    weights._place?.Dispose();
                    weights._place = load.PlaceWeights();
                    var split = weights._place.Split;
                    if (!split.IsWhole)
                        KernelChoice.BeginCompiling(kernels, file);
                    var releasing = file.Length < ModelPlan.SmallModel ? progress
                        : kernels.Repacks || split.Gpus.Count > 0 ? ReleasingAll(path, progress) : ReleasingTables(file, progress);
                    weights._model = ModelHandle.Load(path, kernels, releasing, split, withHead, rope);
                }
            load.Join(weights._place!);
            return weights;
        }
        catch
        {
            weights.Dispose();
            throw;
        }
    }

    /// <summary>Once by each who took it.</summary>
    public void Dispose()
    {
        lock (All)
        {
            if (--_users > 0)
                return;
            All.Remove(_key);
        }
        _model?.Dispose();
        _place?.Dispose();
    }

    /// <summary>Releases the file's pages at every sixteenth of the load, so that weights that are copied are never in memory twice.</summary>
    private static Func<float, bool> ReleasingAll(string path, Func<float, bool> progress)
    {
        var released = -1;
        return share =>
        {
            if ((int)(share * 16) is var part && part > released)
            {
                released = part;
                ResidentMemory.Release(SplitFile.All(path).Select(name => (name, 0L, long.MaxValue)));
            }
            return progress(share);
        };
    }

    /// <summary>
    /// Where nothing is copied, the blocks and the output stay: the first token would fault them in again, which takes 60 ms for each GB.
    /// Of the other tensors, such as a token embedding that is not the output too, a text reads only a few rows.
    /// </summary>
    private static Func<float, bool> ReleasingTables(GgufFile file, Func<float, bool> progress) => share =>
    {
        if (share >= 1)
        {
            var output = file.Tensors.Any(tensor => tensor.Name == "output.weight") ? "output.weight" : "token_embd.weight";
            ResidentMemory.Release(
                from part in file.Parts
                from tensor in part.Tensors
                where tensor.Name != output && !tensor.Name.StartsWith("blk.", StringComparison.Ordinal)
                select (part.Path, part.DataStart + tensor.Offset, part.DataStart + tensor.Offset + tensor.Bytes));
        }
        return progress(share);
    };

    private sealed record Key(string File, KernelSet Kernels, int GpuLayers, bool IsExact, bool LeavesExperts, bool WithHead, LongRope? Rope);
}
