using System.Diagnostics.Metrics;

namespace Mesh.Workflows;

internal static class WorkflowMeter
{
    private static readonly Meter Meter = new("Mesh.Workflows");

    public static Counter<long> Joined { get; } =
        Meter.CreateCounter<long>("mesh.workflows.steps_joined", "{step}", "Steps that were handed out again and answered from the ledger.");
    public static Counter<long> Woken { get; } =
        Meter.CreateCounter<long>("mesh.workflows.woken", "{workflow}", "Workflows that stalled and were woken.");
    public static Counter<long> Reopened { get; } =
        Meter.CreateCounter<long>("mesh.workflows.streams_reopened", "{stream}", "Streams of work items that were ended because no work could come through them.");
    public static Counter<long> Ended { get; } =
        Meter.CreateCounter<long>("mesh.workflows.sidecars_ended", "{sidecar}", "Sidecars that hosted no workflows any more and were told to end.");
}
