using System.Text;
using Mesh.Ensemble.TokenLoop;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Mesh.Serving.Results;

namespace Mesh.Serving.Consensus;

/// <summary>One member's answer, and the ballot that it gives.</summary>
internal sealed class MemberRun(AnswerRequest request, CancellationToken aborted) : IAnswerSink, IDisposable
{
    private readonly CancellationTokenSource _stop = CancellationTokenSource.CreateLinkedTokenSource(aborted);

    public AnswerRequest Request => request;

    /// <summary>Completes when it has its ballot, has failed or was stopped. It never fails.</summary>
    public Task Voted { get; private set; } = Task.CompletedTask;

    public Ballot? Ballot { get; private set; }

    public Exception? Fault { get; private set; }

    /// <summary>Null until it has a place in the queue.</summary>
    public Completion? Completion { get; private set; }

    /// <summary>So far.</summary>
    public int ThoughtTokens => Completion?.ThoughtTokens ?? 0;

    /// <param name="answer">Answers the member's request, with the member as its sink.</param>
    public void Start(Func<MemberRun, CancellationToken, Task> answer, ResultReader reader) => Voted = Task.Run(async () =>
    {
        try
        {
            await answer(this, _stop.Token);
            var choice = Completion!.Choices[0];
            var isCut = choice.Finish == FinishReason.Length;
            var result = choice.Calls.Count == 0 ? reader.Read(Encoding.UTF8.GetString(choice.Text), isCut)
                : isCut ? null : JsonResults.OfCalls(choice.Calls);
            Ballot = new(result, isCut);
        }
        catch (Exception fault)
        {
            Fault = _stop.IsCancellationRequested ? null : fault;
        }
    }, CancellationToken.None);

    public Task StopAsync() => Task.WhenAll(_stop.CancelAsync(), Voted);

    public ValueTask WriteAsync(AnswerEvent next, CancellationToken cancellationToken)
    {
        Completion ??= (next as AnswerEvent.Started)?.Completion;
        return default;
    }

    public void Dispose() => _stop.Dispose();
}
