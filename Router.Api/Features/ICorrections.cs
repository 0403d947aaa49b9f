using Mesh.Contracts.Requests;
using Mesh.Platform.Keys;

namespace Router.Api.Features;

/// <summary>Takes the corrections that come with ratings.</summary>
internal interface ICorrections
{
    /// <summary>Stores the rating's correction as a memory, and names it in a header of the response.</summary>
    /// <exception cref="ApiException">It is refused, or the store is unavailable.</exception>
    Task AddAsync(HttpContext context, JsonFields rating, string completion);

    /// <summary>Whether the answer with this id may contain the text of a memory.</summary>
    bool MayRepeatMemory(Caller caller, string completion);
}
