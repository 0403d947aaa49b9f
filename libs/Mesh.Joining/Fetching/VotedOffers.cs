using Mesh.Joining.Local;
using Mesh.Tunnels;

namespace Mesh.Joining.Fetching;

/// <summary>What votes on the machines of models mean for the offers that one machine takes.</summary>
internal static class VotedOffers
{
    /// <param name="memory">The machine's budget.</param>
    /// <returns>Without those that the machine shall not fetch or keep.</returns>
    public static Offers Of(Offers offers, MachineModels models, long memory)
    {
        var held = models.All.Where(model => model.Origin == ModelOrigin.Fetched).ToDictionary(model => model.Spec.Id);
        var isCrowded = offers.Experts.Where(offer => held.ContainsKey(offer.Expert)).Sum(offer => offer.MemoryBytes) > memory;
        var all = offers.Experts.Select(offer => offer with { IsVoted = models.IsVotedHere(offer.Naming?.Tuning) }).ToLookup(IsWanted);
        offers = offers with { Experts = [.. all[true]], Listed = offers.Listed?.Except(all[false].Select(offer => offer.Expert)).ToArray() };
        return models.AreNamed ? offers with { Split = [], Undecided = [], Missing = 0 } : offers;

        bool IsWanted(Offer offer)
        {
            if (models.AreNamed)
                return offer.IsVoted && !models.Brings(offer.Expert);
            // After a vote is undone, a machine that follows the mesh keeps what it would have taken anyway.
            return offer.IsVoted || (held.TryGetValue(offer.Expert, out var copy)
                ? !(isCrowded && models.IsVotedHere(copy.Tuning))
                : offer.Naming?.Tuning?.Machines is null);
        }
    }
}
