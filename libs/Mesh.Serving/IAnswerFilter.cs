using Mesh.Contracts.Requests;
using Mesh.Pools;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;

namespace Mesh.Serving;

/// <summary>The rest of a request's way: the later filters, and then the answer.</summary>
public delegate Task AnswerStep(AnswerRun run, IAnswerSink sink, CancellationToken cancellationToken);

/// <summary>Stands around every answer, once, however many parts or members it has. One instance serves all requests and all pools.</summary>
public interface IAnswerFilter
{
    /// <summary>Calls <paramref name="next"/> once, or refuses with an <see cref="ApiException"/>. The filter may write events of its own before and after that.</summary>
    Task RunAsync(AnswerRun run, IAnswerSink sink, AnswerStep next, CancellationToken cancellationToken);
}

/// <summary>Has a say in who answers: for the whole question, and again for each part or member.</summary>
/// <remarks>Runs inside all <see cref="IAnswerFilter"/>s, and serves all requests.</remarks>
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
