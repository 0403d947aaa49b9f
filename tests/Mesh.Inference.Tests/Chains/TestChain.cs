using System.Net;
using System.Net.Sockets;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Inference.Chains;
using Mesh.Inference.Experts;
using Mesh.Inference.Splitting;
using Mesh.Inference.Tests.Splitting;
using Mesh.Testing;

namespace Mesh.Inference.Tests.Chains;

/// <summary>A model's stages in this process, each behind a socket.</summary>
internal sealed class TestChain : IExpertChannel, IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly List<Task> _servers = [];

    public List<LlamaExpert> Stages { get; } = [];

    public StageChain Chain { get; private set; } = null!;

    public ExpertId Expert => Stages[0].Expert;

    /// <summary>Every way to make two stages, and the way to make the most.</summary>
    public static List<int[]> CutsOf(string path)
    {
        var (model, most) = (SplitModel.Open(path), new List<int>());
        for (var cut = 1; cut < model.Layers; cut++)
            if (Allows(most.LastOrDefault(), cut))
                most.Add(cut);
        return [.. Enumerable.Range(1, model.Layers - 1).Where(cut => Allows(0, cut)).Select(cut => new[] { cut }), .. most.Count > 1 ? new[] { most.ToArray() } : []];

        bool Allows(int first, int cut) => model.Allows(new(first, cut - first)) && model.Allows(new(cut, model.Layers - cut));
    }

    /// <param name="cuts">The first layers of all stages but the first.</param>
    /// <param name="load">Loads a stage's file.</param>
    public static async Task<TestChain> LoadAsync(string path, int[] cuts, Func<string, Task<LlamaExpert>> load, bool isExact = false)
    {
        var (model, chain, links) = (SplitModel.Open(path), new TestChain(), new List<ChainLink>());
        foreach (var layers in cuts.Prepend(0).Zip(cuts.Append(model.Layers), (first, end) => new LayerRange(first, end - first)))
        {
            var file = Path.Combine(chain._folder.Path, $"{layers.First}.gguf");
            StageFiles.Write(model.FileOf(layers), file);
            chain.Stages.Add(await load(file));
            var (near, far) = await ConnectAsync();
            links.Add(new(near, layers));
            chain._servers.Add(ServeAsync(chain.Stages[^1], far));
        }
        chain.Chain = new(links, new(model.Width, isExact), chain.Stages[^1].Card.VocabularySize, TimeProvider.System);
        await chain.Chain.Opened;
        return chain;
    }

    public static async Task<(Stream Near, Stream Far)> ConnectAsync()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var near = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await near.ConnectAsync(listener.LocalEndpoint);
        var far = await listener.AcceptSocketAsync();
        far.NoDelay = true;
        return (new NetworkStream(near, ownsSocket: true), new NetworkStream(far, ownsSocket: true));
    }

    public async ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
    {
        if (!await Chain.StepAsync(request, reply, cancellationToken))
            Assert.Fail($"{await Chain.Broken} {string.Concat(_servers.Select(server => server.Exception))}");
    }

    public void Release(SessionId session) => Chain.Release(session);

    public async ValueTask DisposeAsync()
    {
        await Chain.DisposeAsync();
        await Task.WhenAny(Task.WhenAll(_servers));
        foreach (var stage in Stages)
            await stage.DisposeAsync();
        _folder.Dispose();
    }

    private static Task ServeAsync(LlamaExpert stage, Stream stream) => Task.Run(async () =>
    {
        await using (stream)
            await new StageServer(stage, TimeProvider.System).RunAsync(stream, stream, CancellationToken.None);
    });
}
