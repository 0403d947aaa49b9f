using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Workers;

namespace Router.Api.Tests.Workers;

public sealed class ExpertMetricsTests
{
    private static readonly ExpertId[] Many = [.. Enumerable.Range(0, 1000).Select(i => ExpertId.Parse($"counted-{i}"))];

    [Fact]
    public void A_thousand_experts_have_a_bounded_number_of_series()
    {
        var (names, thread) = (new ConcurrentQueue<object?>(), Environment.CurrentManagedThreadId);
        using var metrics = new ExpertMetrics();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == "mesh.expert.sent")
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, _, tags, _) =>
        {
            // Other tests count too.
            if (Environment.CurrentManagedThreadId == thread)
                names.Enqueue(tags[0].Value);
        });
        listener.Start();
        foreach (var expert in Many)
            metrics.OnSent(expert, 1);
        Assert.Equal<object?>([.. Many.Take(ExpertTags.MaxNames).Select(expert => expert.Value), ExpertTags.Other], names.Distinct());
    }

    [Fact]
    public void Tagging_allocates_nothing_once_the_names_are_known()
    {
        var tags = new ExpertTags();
        Array.ForEach(Many, expert => tags.Of(expert));
        var before = GC.GetAllocatedBytesForCurrentThread();
        foreach (var expert in Many)
            tags.Of(expert);
        Assert.Equal(0, GC.GetAllocatedBytesForCurrentThread() - before);
    }
}
