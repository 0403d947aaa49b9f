using Mesh.Serving.Answers;

namespace Mesh.Serving.Strategies;

/// <summary>A way to make one answer out of one or more generations. One instance serves all requests.</summary>
internal interface IAnswerStrategy
{
    bool Takes(AnswerRun run);

    /// <summary>Writes the events from <see cref="AnswerEvent.Started"/> to <see cref="AnswerEvent.Finished"/>.</summary>
    Task WriteAsync(InferenceContext context);
}
