using Mesh.Contracts.Records;
using Mesh.Diagnosis.Layouts;
using Mesh.Diagnosis.Replaying;
using Mesh.Governance.Operations;
using static Mesh.Diagnosis.Causes.Words;

namespace Mesh.Diagnosis.Causes;

/// <summary>Tokens that are slow because of where they are computed.</summary>
internal static class HardwareCauses
{
    /// <summary>A wired network needs about 1 ms for a round trip. A link counts as slow from five times that.</summary>
    private const double WiredMilliseconds = 1, SlowMilliseconds = 5;

    private const int MinContext = 4096, ContextStep = 1024;

    public static IEnumerable<Suspect> LeftGpus(IReadOnlyList<Job> jobs, MeshLayout layout) =>
        from job in jobs
        from work in job.Record.Replicas.Where(work => work.Gpu is not null && SlownessOf(work) > 1).Take(1)
        group (Work: work, Loss: new Loss(job, job.BusySeconds * (1 - 1 / SlownessOf(work)))) by (work.Expert, work.Machine) into replica
        select LeftGpu(replica.Last().Work, [.. replica.Select(one => one.Loss)], jobs, layout);

    public static IEnumerable<Suspect> SlowLinks(IReadOnlyList<Job> jobs, MeshLayout layout) =>
        from job in jobs
        from work in job.Record.Replicas
        from stage in work.Stages ?? []
        where stage.LinkMilliseconds >= SlowMilliseconds
        let token = work.Stages!.Sum(one => one.ComputeMilliseconds + one.LinkMilliseconds)
        let loss = new Loss(job, job.Record.WriteSeconds * (stage.LinkMilliseconds - WiredMilliseconds) / token)
        group (Loss: loss, Link: stage.LinkMilliseconds, Token: token) by (work.Expert, stage.Machine) into link
        select new Suspect(
            CauseKind.SlowLink, $"{link.Key}", link.Select(one => one.Loss),
            _ => $"The chain of {layout.Model(link.Key.Expert)} has a slow link to {Quoted(link.Key.Machine)}. "
                + $"It takes {Number(link.Average(one => one.Link))} of each token's {Number(link.Average(one => one.Token))} ms.",
            $"Connect {Quoted(link.Key.Machine)} by cable, or take a quantization that fits without it. A draft model also saves round trips.")
        {
            UsualShare = 0.1,
        };

    private static double SlownessOf(ReplicaWork work) => ReplicaLoad.Slowness(Job.GpuShareOf(work), work.Gpu!.CacheInRam);

    private static Suspect LeftGpu(ReplicaWork last, List<Loss> losses, IReadOnlyList<Job> jobs, MeshLayout layout)
    {
        var (name, gpu) = (layout.Model(last.Expert), last.Gpu!);
        var model = layout.Models.GetValueOrDefault(last.Expert);
        var replica = model?.Replicas.FirstOrDefault(one => one.Machine == last.Machine);
        var own = jobs.Where(job => job.Record.Replicas.Any(work => work.Expert == last.Expert)).ToList();
        // A layout does not tell how long a cache may grow. A later conversation of that length shows that it fits by now.
        var fits = own.Exists(job => job.Arrival > losses[^1].Job.End && job.Tokens >= losses[^1].Job.Tokens);
        var text = gpu.CacheInRam ? $"The cache of {name} has left the GPU of {Machine(last)}, because conversations outgrew it."
            : gpu.GpuLayers == 0 ? $"{name} runs without the GPU of {Machine(last)}."
            : $"{name} has only {gpu.GpuLayers} of {gpu.Layers} layers on the GPU of {Machine(last)}.";
        var advice = gpu.CacheInRam ? "Keep conversations shorter, or take a smaller quantization."
            : gpu.GpuLayers == 0 ? "`mesh ps` says why while the model is loaded. `mesh doctor` checks the driver."
            : model?.Spec.GpuLayers is > 0 and var wish && wish <= gpu.GpuLayers ? "Its entry in the catalogue sets gpuLayers. Remove that."
            : "Take a smaller quantization, or close other programs that use the GPU. `mesh doctor` checks its driver.";
        return new(CauseKind.LeftGpu, $"{last.Expert} {last.Machine}", losses, _ => $"{text} The time lost is an estimate.", advice)
        {
            Candidates = taken => replica is null || fits || model!.Card.IsSplit ? [] :
            [
                .. Tunings.SmallCaches([model]), .. Contexts(model, own.Max(job => job.Tokens)),
                .. Tunings.Moves(layout, model, layout.ComputerOf(last.Machine), taken),
            ],
        };
    }

    /// <summary>A GPU keeps room for just the context that is named. Half as much again as the longest conversation leaves room to grow.</summary>
    private static IEnumerable<Candidate> Contexts(LayoutModel model, int longest)
    {
        var length = (int)Math.Min(model.Card.ContextLength, Math.Max(MinContext, Math.Ceiling(1.5 * longest / ContextStep) * ContextStep));
        if (model.TakesTuning && length != model.Spec.ContextLength)
            yield return new(
                new TuneModels([new(model.Spec.Id) { ContextLength = length }]),
                $"Set the context of {Quoted(model.Name)} to {Count(length, "token")}, so that the GPU keeps just that room. "
                + $"Longer prompts are then refused; the longest had {Number(longest)}.");
    }
}
