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
    public static SharedWeights Take(string path, KernelSet kernels, GpuLoad load, bool withHead, LongRope? rope, Func<float, bool> progress)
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
                    weights._model = ModelHandle.Load(path, kernels, Releasing(path, progress), weights._place.Split, withHead, rope);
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

    /// <summary>Releases the file's pages at every sixteenth of the load, so that the weights are never in memory twice.</summary>
    private static Func<float, bool> Releasing(string path, Func<float, bool> progress)
    {
        if (SplitFile.Of(path) is null && new FileInfo(path) is { Exists: true, LinkTarget: null, Length: < ModelPlan.SmallModel })
            return progress;
        var released = -1;
        return share =>
        {
            if ((int)(share * 16) is var part && part > released)
            {
                released = part;
                ResidentMemory.ReleasePagesOf(path);
            }
            return progress(share);
        };
    }

    private sealed record Key(string File, KernelSet Kernels, int GpuLayers, bool IsExact, bool LeavesExperts, bool WithHead, LongRope? Rope);
}
