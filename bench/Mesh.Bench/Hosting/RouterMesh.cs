using Mesh.Bench.Distance;
using Mesh.Bench.Running;
using Mesh.Contracts.Experts;
using Mesh.Ensemble;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Runner.Experts;
using Mesh.Workers;
using Microsoft.Extensions.Logging.Abstractions;
using Router.Api.Tests.Workers;

namespace Mesh.Bench.Hosting;

/// <summary>
/// The router's token loop over real direct streams (HTTP/2 over loopback) to a real worker host, both in this process; only the sidecar is left out, since
/// tokens do not pass it.
/// </summary>
internal sealed class RouterMesh : IAsyncDisposable
{
    private readonly WorkerHost _worker;
    private readonly ExpertMetrics _metrics = new();
    private readonly List<DirectExpertChannel> _channels = [];
    private readonly List<SlowLink> _links = [];
    private readonly Dictionary<ExpertId, ExpertPeer> _peers = [];

    private RouterMesh(WorkerHost worker) => _worker = worker;

    /// <param name="loader">Instead of the one that loads GGUF files.</param>
    public static async Task<RouterMesh> StartAsync(IExpertLoader? loader = null, params string[] settings) =>
        new(await WorkerHost.StartAsync(loader, settings));

    /// <summary>Loads an expert on the worker and opens the router's stream to it.</summary>
    public Task<ModelCard> AddAsync(ExpertSpec spec) => AddAsync(spec, isDistant: false);

    /// <summary>The same for an expert on an own machine, whose stream passes a link of its own.</summary>
    public async Task<SlowLink> AddDistantAsync(ExpertSpec spec)
    {
        await AddAsync(spec, isDistant: true);
        return _links[^1];
    }

    private async Task<ModelCard> AddAsync(ExpertSpec spec, bool isDistant)
    {
        var status = await _worker.LoadAsync(spec);
        if (status is not { State: ExpertState.Ready, Model: { } card })
            throw new BenchException($"Expert '{spec.Id}' is {status.State}: {status.Reason}");
        var admission = await _worker.HandlerOf(spec.Id).AdmitAsync("bench");
        if (isDistant)
        {
            var url = new UriBuilder(admission.StreamUrl);
            _links.Add(new(url.Port));
            url.Port = _links[^1].Port;
            admission = admission with { StreamUrl = url.Uri.AbsoluteUri };
        }
        var channel = await DirectExpertChannel.OpenAsync(spec.Id, new StreamOpener(admission).OpenAsync,
            TimeSpan.FromSeconds(10), _metrics, TimeProvider.System, NullLogger.Instance, CancellationToken.None);
        _channels.Add(channel);
        _peers[spec.Id] = new(card, channel) { Standing = new() { IsOwn = isDistant } };
        return card;
    }

    public EnsembleTokenLoop Loop(EnsembleOptions options, params ExpertId[] experts) =>
        new(new FixedPool([.. experts.Select(id => _peers[id])]), options, TimeProvider.System, NullLogger<EnsembleTokenLoop>.Instance);

    public async ValueTask DisposeAsync()
    {
        foreach (var channel in _channels)
            await channel.DisposeAsync();
        _links.ForEach(link => link.Dispose());
        await _worker.DisposeAsync();
        _metrics.Dispose();
    }
}
