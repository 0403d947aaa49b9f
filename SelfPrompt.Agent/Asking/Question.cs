using Mesh.Contracts.Records;

namespace SelfPrompt.Agent.Asking;

/// <summary>One question and its progress. It lives only in memory. Safe for concurrent use.</summary>
internal sealed class Question(string text, TimeSpan offset, TimeProvider time)
{
    private static readonly TimeSpan PollTimeout = TimeSpan.FromSeconds(5);
    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _polled = time.GetTimestamp();

    public string Text => text;

    /// <summary>In the asker's time zone.</summary>
    public DateTimeOffset Asked { get; } = time.GetUtcNow().ToOffset(offset);

    public QuestionView View { get; private set; } = new(Runs.Runs.NewId(), false, [], []);

    public Task Ended => _ended.Task;

    public TimeSpan SincePoll => time.GetElapsedTime(Volatile.Read(ref _polled));

    public void Tell(string step) => Change(view => view with { Steps = [.. view.Steps, step] });

    public QuestionView Stop(string error) => Change(view => view with { IsOver = true, Error = error });

    /// <summary>Nothing changes once it is over.</summary>
    public QuestionView Change(Func<QuestionView, QuestionView> change)
    {
        lock (_gate)
        {
            if (!View.IsOver && (View = change(View)).IsOver)
                _ended.SetResult();
            Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
            return View;
        }
    }

    /// <summary>Waits a few seconds for more steps than <paramref name="seen"/>, or for the end.</summary>
    public async Task<QuestionView> PollAsync(int seen, CancellationToken cancellationToken)
    {
        Volatile.Write(ref _polled, time.GetTimestamp());
        Task next;
        lock (_gate)
            next = View.IsOver || View.Steps.Count > seen ? Task.CompletedTask : _changed.Task;
        await next.WaitAsync(PollTimeout, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return View;
    }
}
