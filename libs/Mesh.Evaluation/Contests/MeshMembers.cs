using Mesh.Ensemble;

namespace Mesh.Evaluation.Contests;

/// <summary>Who answers for <c>mesh</c> now, by their ids.</summary>
/// <param name="Members">Those of its own family, the leader first.</param>
/// <param name="Fallbacks">The others of that family, the largest first.</param>
public sealed record MeshMembers(string[] Members, string[] Fallbacks)
{
    /// <summary>Joins the ids of a mix to its name. No id contains it.</summary>
    public const string Plus = " + ";

    /// <summary>Each mix takes longer than the mesh itself, and makes the test of the others stricter.</summary>
    private const int MaxTried = 3;

    /// <summary>The mixes in which fallbacks can earn a vote: the members with each of the largest, and with all of those.</summary>
    /// <param name="asked">The experts that are asked alone. No others are tried.</param>
    public IEnumerable<string> MixesOf(string[] asked)
    {
        string[] tried = [.. Fallbacks.Intersect(asked).Take(Math.Min(MaxTried, EnsembleOptions.MaxK - Members.Length))];
        return tried.Chunk(1).Concat(tried.Length > 1 ? [tried] : []).Select(added => string.Join(Plus, Members.Concat(added)));
    }
}
