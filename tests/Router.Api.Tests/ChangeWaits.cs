using System.Runtime.CompilerServices;
using Mesh.Pools.Experts;
using Mesh.Pools.Queueing;
using Mesh.Testing;

namespace Router.Api.Tests;

/// <summary>Waits as <see cref="Signals"/> does, and also looks after each change of a part of the router.</summary>
internal static class ChangeWaits
{
    public static Task UntilAsync(
        this ExpertDirectory directory, Func<bool> holds, [CallerArgumentExpression(nameof(holds))] string what = "", Func<string>? seen = null) =>
        Signals.UntilAsync(holds, what, () => directory.Now.Replaced, seen);

    public static Task UntilAsync(this GenerationQueue queue, Func<bool> holds, [CallerArgumentExpression(nameof(holds))] string what = "")
    {
        queue.Changed += Signals.Raise;
        return Signals.UntilAsync(holds, what);
    }

    public static Task UntilAsync(this BackgroundPace pace, Func<bool> holds, [CallerArgumentExpression(nameof(holds))] string what = "")
    {
        pace.Changed += Signals.Raise;
        return Signals.UntilAsync(holds, what);
    }
}
