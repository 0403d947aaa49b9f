namespace Mesh.Joining;

/// <summary>What the load program replaces, so that one process can play a thousand machines with the code of <c>mesh join</c>.</summary>
internal sealed record JoinHooks
{
    /// <summary>Runs after all services are registered.</summary>
    public Action<WebApplicationBuilder>? Configure { get; init; }

    /// <summary>Opens the connections to gateways, below TLS. Null: plain sockets.</summary>
    public Func<SocketsHttpConnectionContext, CancellationToken, ValueTask<Stream>>? Connect { get; init; }

    /// <summary>False: the machine opens no port, even if it may ask.</summary>
    public bool OpensDoor { get; init; } = true;

    /// <summary>How often the machine looks for news to print.</summary>
    public TimeSpan Poll { get; init; } = TimeSpan.FromMilliseconds(100);
}
