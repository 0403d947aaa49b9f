using System.Diagnostics;
using Xunit.Sdk;

namespace AppHost.Tests.Containers;

internal static class Waiting
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(4), Pause = TimeSpan.FromMilliseconds(500);

    /// <summary>Tries a check until it passes. After the limit it fails with the last reason.</summary>
    public static async Task UntilAsync(string what, Func<Task> check)
    {
        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(Pause))
            try
            {
                await check();
                return;
            }
            catch (Exception fault) when (fault is XunitException or HttpRequestException or InvalidOperationException or OperationCanceledException)
            {
                Assert.True(clock.Elapsed < Limit, $"After {Limit.TotalMinutes} minutes it is not so that {what}: {fault.Message}");
            }
    }
}
