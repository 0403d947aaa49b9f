using Mesh.Contracts.Experts;

namespace Mesh.Pools.Experts;

/// <summary>The experts as people and the API see them: all of them, whatever their state. The ready ones are in <see cref="Mesh.Ensemble.Experts.IExpertPool"/>.</summary>
public interface IExpertDirectory
{
    /// <summary>A snapshot of every known replica under its own name, in order of registration. An expert's first replica has the expert's name.</summary>
    IReadOnlyList<ExpertStatus> List();

    /// <summary>Those of <see cref="List"/> that are on the mesh's workers, without looking at joined machines.</summary>
    IReadOnlyList<ExpertStatus> ListOwn() => [.. List().Where(e => e.Model is not { IsJoined: true })];

    /// <summary>One entry of <see cref="List"/>, without looking at the others.</summary>
    ExpertStatus? Find(ExpertId name) => List().FirstOrDefault(e => e.Id == name);

    /// <summary>The names of the experts, without their further replicas, in order of registration. It is another list after every change of any state.</summary>
    IReadOnlyList<ExpertId> Experts => [.. List().Select(e => e.Id).Where(name => ExpertOf(name) == name)];

    /// <summary>The expert that the replica of this name is a copy of. Any other name is given back.</summary>
    ExpertId ExpertOf(ExpertId name) => name;

    /// <summary>All replicas of an expert, its first one first and those on untrusted machines last. For the name of a further replica, that one alone.</summary>
    IReadOnlyList<ExpertId> ReplicasOf(ExpertId name) => [name];

    /// <summary>Those of <see cref="ReplicasOf"/> that a request for this name may get.</summary>
    IReadOnlyList<ExpertId> ServingReplicasOf(ExpertId name) => [.. ReplicasOf(name).Where(replica => replica == name || !IsOnlyByName(replica))];

    /// <inheritdoc cref="Mesh.Ensemble.Experts.ExpertPeer.IsUntrusted"/>
    bool IsUntrusted(ExpertId replica) => false;

    /// <inheritdoc cref="Mesh.Ensemble.Experts.ExpertPeer.OnlyByName"/>
    bool IsOnlyByName(ExpertId replica) => false;

    /// <summary>A worker still hashes a model that may have the same files. Until then it counts as that expert's replica, and answers only by name.</summary>
    bool IsUndecided(ExpertId replica) => false;

    /// <summary>What clients call it: the name that the catalogue gives it, else its id.</summary>
    string NameOf(ExpertId id) => id.Value;

    /// <summary>Further names that the catalogue gives it.</summary>
    IReadOnlyList<string> AliasesOf(ExpertId id) => [];

    /// <summary>Empty unless it is from Ollama's folder.</summary>
    IReadOnlyList<ModelTag> TagsOf(ExpertId id) => [];

    /// <summary>Questions of the expert's field; empty where it has none. It is the same list until they change.</summary>
    IReadOnlyList<string> ExamplesOf(ExpertId id) => [];

    /// <summary>Those of the catalogue.</summary>
    IReadOnlyList<EnsembleSpec> Ensembles => [];

    /// <summary>True when people took the expert out of the pool; it stays loaded and registered.</summary>
    bool IsOffline(ExpertId id);

    /// <summary>Whether the expert is being loaded and will soon be ready; for null, whether any is.</summary>
    bool IsLoading(ExpertId? id) => false;

    /// <summary>It is one of the mesh's own, and has not been ready since the start or since it was unloaded. An ensemble is not whole without it.</summary>
    bool IsCold(ExpertId id) => false;

    /// <summary>The headers of the catalogue's experts are still being read, so the ensembles are not known yet.</summary>
    bool IsStarting => false;

    /// <summary>The path of its model as it was registered, before any link in it was followed; null when no such expert is known.</summary>
    string? ModelPathOf(ExpertId id);

    /// <summary>As it was registered; null when no such expert is known.</summary>
    ExpertSpec? SpecOf(ExpertId id) => null;

    /// <summary>
    /// Makes the expert known and starts loading it; answers at once, with <see cref="ExpertState.Loading"/> usually, or
    /// <see cref="ExpertState.Refused"/> with the reason. The same specification again changes nothing; another one replaces it.
    /// </summary>
    Task<ExpertStatus> RegisterAsync(ExpertSpec spec, CancellationToken cancellationToken);

    /// <summary>Has those experts read anew whose files have changed. False when none has.</summary>
    ValueTask<bool> FollowFilesAsync(IEnumerable<ExpertId> ids, CancellationToken cancellationToken) => new(false);

    /// <summary>Replaces an expert's examples, whatever their source was. False when no such expert is known.</summary>
    Task<bool> SetExamplesAsync(ExpertId id, ExampleQuestions examples, CancellationToken cancellationToken) => Task.FromResult(false);

    /// <summary>A vote has admitted the expert or given it examples, so <see cref="SetExamplesAsync"/> would have no effect.</summary>
    bool HasVotedExamples(ExpertId id) => false;

    /// <summary>Unloads and forgets it. False when no such expert is known.</summary>
    Task<bool> RemoveAsync(ExpertId id, CancellationToken cancellationToken);

    /// <summary>Takes the expert out of the pool or puts it back. False when no such expert is known.</summary>
    Task<bool> SetOfflineAsync(ExpertId id, bool offline, CancellationToken cancellationToken);

    /// <summary>
    /// What people govern, over the catalogue and over what was registered by hand: these experts too, each in the place of another of its name, and not those.
    /// Whatever is no longer named is as if it had never been.
    /// </summary>
    /// <param name="joined">Those of machines that joined.</param>
    Task GovernAsync(IReadOnlyList<ExpertSpec> admitted, IReadOnlyList<ExpertId> removed, CancellationToken cancellationToken, IReadOnlyList<JoinedExpert>? joined = null);

    /// <summary>The numbers of replicas that people have voted for, in the place of the earlier ones.</summary>
    Task GovernReplicasAsync(IReadOnlyDictionary<ExpertId, int> replicas, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>The examples that people have voted for, in the place of the earlier ones.</summary>
    Task GovernExamplesAsync(IReadOnlyList<GivenExamples> examples, CancellationToken cancellationToken) => Task.CompletedTask;
}

/// <summary>An expert on a machine that joined.</summary>
/// <param name="IsOwn">The machine belongs to the people of the mesh.</param>
public sealed record JoinedExpert(ExpertSpec Spec, bool IsOwn);

/// <summary>The state store did not take or give the registered experts.</summary>
public sealed class SpecStoreException(string message, Exception? inner = null) : Exception(message, inner);
