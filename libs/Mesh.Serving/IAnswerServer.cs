using Mesh.Serving.Answers;
using Mesh.Serving.Requests;

namespace Mesh.Serving;

/// <summary>Stands before the <see cref="ModelServer"/>. Unlike a filter, it may change a request before that is planned.</summary>
public interface IAnswerServer
{
    /// <inheritdoc cref="ModelServer.AnswerAsync"/>
    Task AnswerAsync(AnswerRequest request, IAnswerSink sink, CancellationToken cancellationToken);
}
