using Mesh.Contracts.Servers;
using Mesh.Servers.Wire;

namespace Mesh.Servers;

public static class Listings
{
    private const int MaxSlots = 1024;
    private const long MaxSize = 1L << 50;

    /// <summary>Makes a listing from an untrusted machine safe to keep and to show. A number that cannot be true becomes 0.</summary>
    public static ServerListing Clean(ServerListing listing)
    {
        var models = (listing?.Models ?? []).OfType<ServerModel>().Take(ServerListing.MaxModels).Select(model => Clean(model, null));
        return new(ForeignText.Name(listing?.Program), [.. models.Where(model => model.Name.Length > 0).DistinctBy(model => model.Name)])
        {
            Fault = listing?.Fault is { } fault ? ForeignText.Error(fault) : null,
            IsRefused = listing is { IsRefused: true, Fault: not null },
        };
    }

    internal static ServerModel Clean(ServerModel model, string? key) => model with
    {
        Name = ForeignText.Name(model.Name, key),
        Architecture = ForeignText.Name(model.Architecture, key),
        Quantization = ForeignText.Name(model.Quantization, key),
        ContextLength = (int)Plausible(model.ContextLength, ServerLimits.MaxTokenCount),
        Slots = (int)Plausible(model.Slots, MaxSlots),
        Parameters = Plausible(model.Parameters, MaxSize),
        Bytes = Plausible(model.Bytes, MaxSize),
    };

    private static long Plausible(long number, long max) => number >= 0 && number <= max ? number : 0;
}
