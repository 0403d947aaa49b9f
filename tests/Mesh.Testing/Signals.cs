using System.Runtime.CompilerServices;

namespace Mesh.Testing;

/// <summary>
/// Waits without polling, for a condition on things that raise a signal after each change, as the tests' stand-ins do.
/// All share one signal, so a condition may span several of them. <see cref="Eventually"/> is for what cannot tell of its changes.
/// </summary>
public static class Signals
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static TaskCompletionSource? _next;

    public static void Raise() => Interlocked.Exchange(ref _next, null)?.TrySetResult();

    /// <param name="also">Gives a task that completes with the next change of something else.</param>
    /// <param name="seen">What is so instead, for the message.</param>
    /// <exception cref="TimeoutException">Two minutes have passed.</exception>
    public static Task UntilAsync(
        Func<bool> holds, [CallerArgumentExpression(nameof(holds))] string what = "", Func<Task>? also = null, Func<string>? seen = null) =>
        UntilAsync(() => Task.FromResult(holds()), what, also, seen);

    /// <inheritdoc cref="UntilAsync(Func{bool}, string, Func{Task}?, Func{string}?)"/>
    /// <remarks>Asking must raise no signal itself, or this is a busy loop.</remarks>
    public static async Task UntilAsync(
        Func<Task<bool>> holds, [CallerArgumentExpression(nameof(holds))] string what = "", Func<Task>? also = null, Func<string>? seen = null)
    {
        using var limit = new CancellationTokenSource(Limit);
        while (!limit.IsCancellationRequested)
        {
            var fresh = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var raised = (Interlocked.CompareExchange(ref _next, fresh, null) ?? fresh).Task;
            var changed = also is null ? raised : Task.WhenAny(raised, also());
            if (await holds())
                return;
            await changed.WaitAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        }
        throw new TimeoutException($"After {Limit.TotalSeconds} s this is still not so: {what}. {seen?.Invoke()}".TrimEnd());
    }
}
