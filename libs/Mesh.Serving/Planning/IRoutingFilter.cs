using Mesh.Contracts.Requests;
using Mesh.Pools;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;

namespace Mesh.Serving.Planning;

/// <summary>Has a say in who answers: for the whole question, and again for each part or member.</summary>
/// <remarks>Runs behind all stages of the pipeline, and serves all requests.</remarks>
public interface IRoutingFilter
{
    /// <summary>
    /// Sets the run's routing and adds observers, or refuses with an <see cref="ApiException"/>. Where a question has parts, only the observers added for the first part
    /// are told of the start and the end.
    /// </summary>
    ValueTask RouteAsync(AnswerRun run, CancellationToken cancellationToken);

    /// <summary>The experts that this request must consider when it draws from a large ensemble. Asked before <see cref="RouteAsync"/>, and only for such a draw.</summary>
    ValueTask<IEnumerable<string>> FavouritesAsync(AnswerRequest request, ModelPool pool, CancellationToken cancellationToken) => new([]);
}
