using Mesh.Governance.Members;
using Mesh.Hub.Progress;
using Mesh.Joining.Dialling;
using Mesh.Tunnels;

namespace Mesh.Joining.Fetching;

/// <summary>Which of the offered experts a machine takes: in the mesh's order, each one that still fits. Weights that several share count once.</summary>
internal static class OfferChoice
{
    /// <summary>What to do with a machine that has joined and has no model.</summary>
    public const string Advice = "This machine has joined, so it needs no new token: run `mesh join` again, or serve your own models with `mesh join --models FILE`.";

    /// <param name="isCached">Whether a model of the hub is on this machine already.</param>
    /// <returns>None: it stays as a host of stages.</returns>
    /// <exception cref="JoinRefusedException">The machine can take none, and no stage either.</exception>
    public static IReadOnlyList<Offer> Of(Offers offers, long memory, long disk, Func<Offer, bool> isCached)
    {
        var (chosen, memoryLeft, diskLeft) = (new List<Offer>(), memory, disk);
        foreach (var offer in offers.Experts.OrderByDescending(offer => (offer.IsVoted, offers.Split.Contains(offer.Expert))))
        {
            var isShared = chosen.Exists(other => other.Weights == offer.Weights);
            var (inMemory, onDisk) = (offer.MemoryBytes - (isShared ? offer.WeightBytes : 0), offer.AdapterBytes + (isShared || isCached(offer) ? 0 : offer.WeightBytes));
            // Voted models may take turns in memory.
            if (chosen.Count == Machine.MostExperts || inMemory > (offer.IsVoted ? memory : memoryLeft) || onDisk > diskLeft)
                continue;
            chosen.Add(offer);
            (memoryLeft, diskLeft) = (memoryLeft - inMemory, diskLeft - onDisk);
        }
        if (chosen.Count + offers.Split.Count + offers.Undecided.Count > 0)
            return chosen;
        var why = string.Join(' ', WhyNone(offers, memory, disk).Concat(Notices(offers)));
        throw new JoinRefusedException($"{why} {Advice}") { WhyNoModel = why };
    }

    /// <summary>Why the mesh does not offer some of its experts.</summary>
    public static IEnumerable<string> Notices(Offers offers)
    {
        if (offers.Withheld > 0)
            yield return $"The mesh does not send the files of {offers.Withheld} of its experts to an untrusted machine. Its operator can allow that with "
                + "Mesh__UntrustedReplicas=true, or revoke this machine and invite it with `mesh invite --own`.";
        if (offers.WithholdsStages)
            yield return "The mesh has a model to split, but its stages run only on machines that were invited with `mesh invite --own`.";
        if (offers.Missing > 0)
            yield return $"The gateway does not have the files of {offers.Missing} of the mesh's experts.";
    }

    private static IEnumerable<string> WhyNone(Offers offers, long memory, long disk)
    {
        if (offers.Experts.MinBy(offer => offer.MemoryBytes) is not { } smallest)
            yield return "The mesh has no model for this machine.";
        else if (smallest.MemoryBytes > memory)
            yield return $"No model of the mesh fits this machine: the smallest, '{smallest.Expert}', needs {Sizes.Of(smallest.MemoryBytes)} of memory, "
                + $"but the memory budget is {Sizes.Of(memory)}. Raise Mesh__Worker__MemoryBudget.";
        else
            yield return $"No model of the mesh fits this machine: '{smallest.Expert}' needs {Sizes.Of(smallest.WeightBytes + smallest.AdapterBytes)} of disk space, "
                + $"but only {Sizes.Of(Math.Max(0, disk))} can be used. Free some space.";
    }
}
