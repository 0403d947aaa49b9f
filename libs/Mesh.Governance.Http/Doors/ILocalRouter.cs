using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Streams;
using Microsoft.AspNetCore.Builder;

namespace Mesh.Governance.Http.Doors;

/// <summary>Runs an <see cref="ILocalRouter"/>, which is a service of its web host, until it is stopped or fails.</summary>
/// <param name="settings">As <c>--Name=value</c>. They go over the environment.</param>
/// <param name="addDoor">Called after the router has added its own services.</param>
/// <returns>Why it has failed, if it has.</returns>
public delegate Task<string> RunLocalRouter(
    IOwnMachine machine, string[] settings, Action<WebApplicationBuilder> addDoor, Action<ILocalRouter> onStarted, CancellationToken stop);

/// <summary>The router in an own machine's process. It answers from that machine's runner. Safe for concurrent use.</summary>
public interface ILocalRouter
{
    /// <summary>The owner's port, on loopback. Each request needs <see cref="IOwnMachine.Token"/> as its API key.</summary>
    Uri Address { get; }

    /// <summary>The experts that a model's name means; null is the default ensemble. Empty: it has no such model that can answer.</summary>
    IReadOnlyList<ExpertId> Find(string? model);

    /// <summary>What its lists call an expert.</summary>
    string NameOf(ExpertId expert);
}

/// <summary>What an <see cref="ILocalRouter"/> gets from its machine. Safe for concurrent use.</summary>
public interface IOwnMachine
{
    /// <summary>Ungoverned, but halted whenever the machine has stored a halt.</summary>
    IMeshNode Node { get; }

    string MeshName { get; }

    /// <summary>Its verifier key, as the ledger has it.</summary>
    string Key { get; }

    /// <summary>Where the router may keep files.</summary>
    string Folder { get; }

    /// <summary>A secret for this start.</summary>
    string Token { get; }

    ILocalRunner Runner { get; }

    /// <summary>See <see cref="AlonePolicy"/>.</summary>
    bool MayAnswerAlone { get; }

    /// <summary>All its models, with the names that they have in the mesh.</summary>
    Catalogue Catalogue { get; }

    /// <summary>Those of them that were pulled here.</summary>
    IReadOnlyList<ExpertSpec> Pulled { get; }

    /// <summary>Those that the mesh has put in quarantine or removed by a vote.</summary>
    IReadOnlyList<ExpertId> Barred { get; }

    /// <summary>Completes at the next change of these three lists.</summary>
    Task Changed { get; }

    /// <summary>Its copy of the model that embeds for the home's default ensemble. Null: it has none.</summary>
    ExpertId? Embedder { get; }

    /// <summary>Whether the home's router has a stream to this expert.</summary>
    bool IsUsedByHome(ExpertId expert);

    /// <summary>Replaces <see cref="Pulled"/>, and removes models. It is on disk when this returns.</summary>
    /// <exception cref="ApiException">A model is the home's.</exception>
    /// <exception cref="IOException">Nothing was changed.</exception>
    void Keep(IReadOnlyList<ExpertSpec> pulled, IReadOnlyList<ExpertId> removed);
}
