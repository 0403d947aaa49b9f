using Mesh.Contracts.Requests;
using Mesh.Serving.Answers;
using Mesh.Serving.Hosted;
using Mesh.Templates;

namespace Router.Api.Protocols.Writing;

/// <summary>The steps of the mesh's own tools in one request, for its format.</summary>
internal sealed class ToolLog
{
    private readonly List<AnswerEvent.ToolStep> _steps = [];

    /// <summary>Each call as it was told last.</summary>
    public IEnumerable<HostedCall> Calls => _steps.OfType<AnswerEvent.Called>().Select(step => step.Call).Where(call => call.Status != CallStatus.Running);

    /// <summary>The results of the conversation's web searches before this request.</summary>
    public IReadOnlyList<SearchSource> Earlier { get; private set; } = [];

    /// <summary>With those of this request so far.</summary>
    public List<SearchSource> Sources { get; } = [];

    public void Begin(IReadOnlyList<ChatTurn> turns) => Sources.AddRange(Earlier = [.. Citations.SourcesIn(turns)]);

    public void Add(AnswerEvent.ToolStep step)
    {
        _steps.Add(step);
        Sources.AddRange((step as AnswerEvent.Called)?.Call.Sources ?? (step as AnswerEvent.Carried)?.Sources ?? []);
    }

    /// <summary>For an answer that is sent whole: all steps, with its last round as one of them.</summary>
    public IEnumerable<AnswerEvent.ToolStep> With(CompletionChoice last) => _steps.Union([new AnswerEvent.RoundEnded(last)]);
}
