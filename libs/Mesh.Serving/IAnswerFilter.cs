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
    /// <summary>Calls <paramref name="next"/> once, or refuses with an <see cref="ApiException"/>. It may write events of its own before and after that.</summary>
    Task RunAsync(AnswerPlan plan, IAnswerSink sink, AnswerStep next, CancellationToken cancellationToken);

    /// <summary>The experts that this request must consider when it draws from a large ensemble. Asked before <see cref="RunAsync"/>, and only then.</summary>
    ValueTask<IEnumerable<string>> FavouritesAsync(AnswerRequest request, ModelPool pool, CancellationToken cancellationToken) => new([]);
}
