using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Mesh.Testing;

/// <summary>The one way in which a test polls. A condition may end the wait by throwing, when it cannot come true any more.</summary>
public static class Eventually
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    /// <inheritdoc cref="HoldsAsync(Func{Task{bool}}, string, TimeSpan?, Func{string}?, Func{Exception, bool}?, TimeSpan?)"/>
    public static Task HoldsAsync(Func<bool> holds, [CallerArgumentExpression(nameof(holds))] string what = "", TimeSpan? limit = null, Func<string>? seen = null) =>
        HoldsAsync(() => Task.FromResult(holds()), what, limit, seen);

    /// <summary>For a condition that asks a process over HTTP, which may not be up yet or on its way down.</summary>
    public static Task AnswersAsync(Func<Task<bool>> holds, string what, TimeSpan? limit = null) =>
        HoldsAsync(holds, what, limit, notYet: fault => fault is HttpRequestException, pause: TimeSpan.FromMilliseconds(100));

    /// <summary>Asks until the condition holds.</summary>
    /// <param name="what">What is awaited. By default, the source text of the condition.</param>
    /// <param name="limit">By default two minutes.</param>
    /// <param name="seen">What is so instead, for the message.</param>
    /// <param name="notYet">Exceptions that count as a no. Any other ends the wait.</param>
    /// <param name="pause">Between two questions. By default it grows from 2 to 100 ms.</param>
    /// <exception cref="TimeoutException">The limit has passed.</exception>
    public static async Task HoldsAsync(
        Func<Task<bool>> holds, [CallerArgumentExpression(nameof(holds))] string what = "", TimeSpan? limit = null, Func<string>? seen = null,
        Func<Exception, bool>? notYet = null, TimeSpan? pause = null)
    {
        var (clock, most) = (Stopwatch.StartNew(), limit ?? Limit);
        Exception? last = null;
        while (true)
        {
            Task<bool>? asking = null;
            try
            {
                asking = holds();
                if (await asking.WaitAsync(most > Limit ? most : Limit))
                    return;
            }
            catch (TimeoutException) when (asking is { IsCompleted: false })
            {
                break;
            }
            catch (Exception fault) when (notYet?.Invoke(fault) == true)
            {
                last = fault;
            }
            if (clock.Elapsed >= most)
                break;
            await Task.Delay(pause ?? TimeSpan.FromMilliseconds(Math.Clamp(clock.ElapsedMilliseconds / 8, 2, 100)));
        }
        throw new TimeoutException($"After {clock.Elapsed.TotalSeconds:0} s this is still not so: {what}. {seen?.Invoke()}".TrimEnd(), last);
    }
}
