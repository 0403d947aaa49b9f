using Mesh.Serving.Results;

namespace Mesh.Serving.Consensus;

/// <summary>Decides which results vote together. A bare 5 joins 5 km, but stays alone if 5 miles is there too, or if a bare 5000 would join as well.</summary>
internal static class Sides
{
    /// <returns>For each result, the one that stands for its side.</returns>
    public static Func<AnswerResult?, AnswerResult?> Of(IEnumerable<AnswerResult> results)
    {
        if (results.All(result => result.Unit is null))
            return result => result;
        var groups = results.ToLookup(result => result);
        var fuller = groups.ToDictionary(group => group.Key, group => results.Where(other => other != group.Key && group.All(one => one.IsShortFor(other))).ToHashSet());
        // A side with 50 % and 0.5 already has its bare number, so 50 cannot join.
        var joins = (from brief in fuller
                     let targets = brief.Value.Where(target => fuller[target].Count == 0).ToArray()
                     where targets.Length == 1 && groups[targets[0]].All(one => one.Unit is not null)
                     group brief.Key by targets[0] into side
                     where side.DistinctBy(one => one.Magnitude).Count() == 1
                     from one in side
                     select (one, side.Key)).ToDictionary();
        return result => result is null ? null : joins.GetValueOrDefault(result, result);
    }
}
