using System.Diagnostics.Metrics;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;

namespace Mesh.Workers;

/// <summary>What happens between the router and its experts, per expert. Meter <c>Mesh.Router.Experts</c>.</summary>
public sealed class ExpertMetrics : IDisposable
{
    private readonly ExpertTags _tags = new();
    private readonly Meter _meter = new("Mesh.Router.Experts");
    private readonly Counter<long> _sent, _received, _steps, _failures, _invalid, _connections;
    private ExpertId? _countedAs;

    public ExpertMetrics()
    {
        _sent = _meter.CreateCounter<long>("mesh.expert.sent", "By", "Bytes of steps sent to the expert");
        _received = _meter.CreateCounter<long>("mesh.expert.received", "By", "Bytes of answers received from it");
        _steps = _meter.CreateCounter<long>("mesh.expert.steps", "{step}", "Steps that were answered");
        _failures = _meter.CreateCounter<long>("mesh.expert.failures", "{step}", "Steps that got no answer");
        _invalid = _meter.CreateCounter<long>("mesh.expert.invalid", "{step}", "Answers that could not be read");
        _connections = _meter.CreateCounter<long>("mesh.expert.connections", "{connection}", "Connections opened, including reconnects");
    }

    /// <summary>The same counters, with every replica under this name. A fleet's replicas would add series with each new worker.</summary>
    public ExpertMetrics Under(ExpertId name)
    {
        var view = (ExpertMetrics)MemberwiseClone();
        view._countedAs = name;
        return view;
    }

    public void OnSent(ExpertId expert, int bytes) => _sent.Add(bytes, TagOf(expert));

    public void OnAnswered(ExpertId expert, int bytes)
    {
        _steps.Add(1, TagOf(expert));
        _received.Add(bytes, TagOf(expert));
    }

    public void OnFailed(ExpertId expert) => _failures.Add(1, TagOf(expert));

    public void OnInvalid(ExpertId expert) => _invalid.Add(1, TagOf(expert));

    public void OnConnected(ExpertId expert) => _connections.Add(1, TagOf(expert));

    public void Dispose() => _meter.Dispose();

    private KeyValuePair<string, object?> TagOf(ExpertId expert) => _tags.Of(_countedAs ?? expert);
}
