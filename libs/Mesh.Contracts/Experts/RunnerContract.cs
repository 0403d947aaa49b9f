namespace Mesh.Contracts.Experts;

/// <summary>The state that a router wants a replica to have on one runner.</summary>
public enum Wanted
{
    /// <summary>As before: the router only reads its status.</summary>
    Unchanged,

    /// <summary>Its files are fetched and its header is read, also after a refusal. A replica that is loaded stays so.</summary>
    Inspected,
    Loaded,

    /// <summary>Its memory is freed, unless it is answering: another router may have asked it.</summary>
    Unloaded,

    /// <summary>Another runner takes it over. It goes when its last stream has ended.</summary>
    Elsewhere,

    /// <summary>It is unloaded and forgotten, and its saved conversations are deleted.</summary>
    Gone,

    /// <summary>It is unloaded and forgotten, because the router cannot use it. The owner of a joined machine is told why.</summary>
    Rejected,
}

/// <param name="Revision">Of the last <see cref="RunnerNews"/>; 0 at first.</param>
/// <param name="Wait">How long the runner may keep the question while nothing changes.</param>
/// <param name="Replicas">Those that the router still wants there. A runner frees what nobody has wanted for long.</param>
public sealed record NewsQuery(long Revision, TimeSpan Wait, IReadOnlyList<ExpertId> Replicas);

/// <param name="Revision">The router now knows every change up to this <see cref="ExpertStatus.Revision"/>.</param>
/// <param name="Present">All replicas of the runner, without those that are leaving.</param>
public sealed record RunnerNews(long Revision, IReadOnlyList<ExpertStatus> Changed, IReadOnlyList<ExpertId> Present);
