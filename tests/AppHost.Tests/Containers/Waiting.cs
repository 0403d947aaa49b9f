using Mesh.Testing;
using Xunit.Sdk;

namespace AppHost.Tests.Containers;

internal static class Waiting
{
    /// <summary>Tries a check of containers until it passes. They start slowly, and a check may start a program.</summary>
    public static Task UntilAsync(string what, Func<Task> check) => Eventually.HoldsAsync(
        async () =>
        {
            await check();
            return true;
        },
        what, TimeSpan.FromMinutes(4), pause: TimeSpan.FromMilliseconds(500),
        notYet: fault => fault is XunitException or HttpRequestException or InvalidOperationException or OperationCanceledException);
}
