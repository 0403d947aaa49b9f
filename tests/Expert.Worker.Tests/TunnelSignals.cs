using System.Runtime.CompilerServices;
using Mesh.Testing;
using Mesh.Tunnels;

namespace Expert.Worker.Tests;

internal static class TunnelSignals
{
    /// <summary>Completes when the next machine comes, goes or tells of a change.</summary>
    public static Task NextChange(this MachineTunnels tunnels) => tunnels.Changes.After(tunnels.Changes.Read(0).Position);

    /// <summary>Waits as <see cref="Signals"/> does, and also looks after each <see cref="NextChange"/>.</summary>
    public static Task UntilAsync(this MachineTunnels tunnels, Func<bool> holds, [CallerArgumentExpression(nameof(holds))] string what = "") =>
        Signals.UntilAsync(holds, what, tunnels.NextChange);
}
