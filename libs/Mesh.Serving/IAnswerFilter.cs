using Mesh.Contracts.Requests;
using Mesh.Pools;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;

namespace Mesh.Serving;

/// <summary>The rest of a request's way: the later filters, and then the token loop.</summary>
public delegate Task AnswerStep(AnswerPlan plan, IAnswerSink sink, CancellationToken cancellationToken);

/// <summary>Stands around the generation of every answer. One instance serves all requests and all pools.</summary>
public interface IAnswerFilter
{
    /// <summary>
    /// It has a say in who answers, so it runs again for each part of a question, with the same <see cref="AnswerPlan.Id"/>. So do all filters behind it.
    /// Its observers are told of the start and the end only in the first part.
    /// </summary>
    bool Routes => false;

    /// <summary>Calls <paramref name="next"/> once, or refuses with an <see cref="ApiException"/>. It may write events of its own before and after that.</summary>
    Task RunAsync(AnswerPlan plan, IAnswerSink sink, AnswerStep next, CancellationToken cancellationToken);

    /// <summary>The experts that this request must consider when it draws from a large ensemble. Asked before <see cref="RunAsync"/>, and only then.</summary>
    ValueTask<IEnumerable<string>> FavouritesAsync(AnswerRequest request, ModelPool pool, CancellationToken cancellationToken) => new([]);
}

internal static class FilterChain
{
    /// <summary>The filters in their order, and then <paramref name="last"/>.</summary>
    public static AnswerStep Before(this IEnumerable<IAnswerFilter> filters, AnswerStep last) =>
        filters.Reverse().Aggregate(last, (next, filter) => (plan, sink, cancellationToken) => filter.RunAsync(plan, sink, next, cancellationToken));
}
