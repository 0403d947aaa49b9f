using Mesh.Contracts.Experts;
using Mesh.Inference.Splitting;
using Mesh.Splitting.Stages;

namespace Expert.Worker.Tests;

/// <summary>Stages of a bundled model.</summary>
internal static class TestStages
{
    public const int Context = 128;
    public const long Bytes = 200_000_000, Budget = 300_000_000;

    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    public static readonly ExpertSpec Spec = Checkout.Spec("arithmetic");
    public static readonly SplitModel Model = SplitModel.Open(Spec.ModelPath);
    public static readonly StageOrder Front = Order(0, 1), Wider = Order(0, 2), Back = Order(1, Model.Layers - 1);

    public static StageFile FileOf(StageOrder order) => Model.FileOf(order.Layers);

    public static Task FetchAsync(this IStageHost host, StageOrder order) => host.FetchAsync(order, FileOf(order), _ => { }, default).WaitAsync(Limit);

    public static async Task<IStage> RunAsync(this IStageHost host, StageOrder order)
    {
        await host.FetchAsync(order);
        return await host.LoadAsync(order, default).WaitAsync(Limit);
    }

    public static void AssertSound(StageOrder order, string path)
    {
        var file = FileOf(order);
        var bytes = new byte[file.Length];
        foreach (var (piece, (offset, length)) in file.Pieces.Index())
            file.Read(piece, bytes.AsSpan((int)offset, length));
        Assert.True(bytes.AsSpan().SequenceEqual(File.ReadAllBytes(path)));
    }

    public static void Damage(string path, long offset, bool keepsDate = false)
    {
        var (date, bytes) = (File.GetLastWriteTimeUtc(path), File.ReadAllBytes(path));
        bytes[offset] ^= 0xff;
        File.WriteAllBytes(path, bytes);
        File.SetLastWriteTimeUtc(path, keepsDate ? date : date.AddSeconds(1));
    }

    private static StageOrder Order(int first, int count) => new(Spec.Id, Model.FileOf(new(first, count)).Id, new(first, count), Bytes, Context, "f16", 64, false) { Threads = 1 };
}
