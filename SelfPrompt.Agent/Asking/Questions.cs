using Mesh.Contracts.Records;
using Microsoft.Extensions.Options;
using SelfPrompt.Agent.Client;
using SelfPrompt.Agent.Policy;
using SelfPrompt.Agent.Runs;
using SelfPrompt.Agent.Settings;

namespace SelfPrompt.Agent.Asking;

/// <summary>Runs a few questions at once. One ends early when the mesh is halted or its asker has left.</summary>
internal sealed partial class Questions(
    Answerer answerer, MeshStanding standing, IOptions<SelfPromptOptions> options, TimeProvider time, ILogger<Questions> log) : IDisposable
{
    public const int MaxOpen = 2;
    private const int MaxKept = 32;
    private static readonly TimeSpan WatchInterval = TimeSpan.FromSeconds(1), AskerTimeout = TimeSpan.FromMinutes(1);
    private readonly List<Question> _questions = [];

    /// <exception cref="RunRefusedException">The question is invalid, the agent is off or busy, or the mesh is halted.</exception>
    public async Task<Question> BeginAsync(QuestionRequest request, CancellationToken cancellationToken)
    {
        if (!QuestionRequest.IsValid(request.Question))
            throw new RunRefusedException(400, "invalid_question", QuestionRequest.Rule);
        if (!options.Value.Enabled)
            throw new RunRefusedException(409, "disabled", $"This agent is off: {SelfPromptOptions.Section}:Enabled is false.");
        try
        {
            await standing.RequireRunningAsync(isNow: true, cancellationToken);
        }
        catch (PolicyRefusedException refused)
        {
            var code = refused.Code == PolicyRefusedException.Halted ? MeshClient.Halted : refused.Code;
            throw new RunRefusedException(503, code, refused.Message);
        }
        var question = new Question(request.Question, (request.LocalTime ?? time.GetLocalNow()).Offset, time);
        lock (_questions)
        {
            if (_questions.Count(other => !other.View.IsOver) >= MaxOpen)
                throw new RunRefusedException(429, "too_many_questions", $"The agent is answering {MaxOpen} questions. Try again later.");
            if (_questions.Count == MaxKept)
                _questions.Remove(_questions.First(other => other.View.IsOver));
            _questions.Add(question);
        }
        _ = RunAsync(question);
        return question;
    }

    /// <exception cref="RunRefusedException">There is no such question.</exception>
    public Question Find(string id)
    {
        lock (_questions)
            return _questions.Find(question => question.View.Id == id)
                ?? throw new RunRefusedException(404, "unknown_question", "The agent does not know this question. It may have restarted.");
    }

    public void Dispose()
    {
        lock (_questions)
            _questions.ForEach(question => question.Stop("The agent has stopped."));
    }

    private async Task RunAsync(Question question)
    {
        using var stop = new CancellationTokenSource();
        var work = Task.WhenAll(AnswerAsync(question, stop.Token), WatchAsync(question, stop.Token));
        await question.Ended;
        await stop.CancelAsync();
        await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task AnswerAsync(Question question, CancellationToken cancellationToken)
    {
        try
        {
            await answerer.AnswerAsync(question, cancellationToken);
        }
        catch (Exception fault) when (fault is PolicyRefusedException or MeshAnswerException or HttpRequestException)
        {
            question.Stop(Handles.Printable(fault.Message));
        }
        catch (Exception fault) when (!cancellationToken.IsCancellationRequested)
        {
            LogFailed(fault.GetType().Name, fault.StackTrace);
            question.Stop("The agent failed. See its log.");
        }
    }

    private async Task WatchAsync(Question question, CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(WatchInterval, time);
        while (await timer.WaitForNextTickAsync(cancellationToken))
            if (question.SincePoll > AskerTimeout)
                question.Stop("Nobody waited for the answer.");
            else if (await standing.NowAsync(cancellationToken) == PolicyRefusedException.Halted)
                question.Stop("The mesh is halted.");
    }

    /// <summary>Without the message, which may quote the question.</summary>
    [LoggerMessage(LogLevel.Warning, "A question failed with {Fault}: {Trace}")]
    private partial void LogFailed(string fault, string? trace);
}
