using Mesh.Serving.Answers;

namespace Mesh.Serving.Strategies;

/// <summary>One generation for each choice.</summary>
internal sealed class PlainStrategy(CompletionRunner runner) : IAnswerStrategy
{
    public bool Takes(AnswerRun run) => true;

    public Task WriteAsync(InferenceContext context) => runner.RunAsync(context, writer => writer.WriteWholeAsync());
}
