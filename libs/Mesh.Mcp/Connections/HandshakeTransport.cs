using System.Threading.Channels;
using ModelContextProtocol;
using ModelContextProtocol.Client;
using ModelContextProtocol.Protocol;

namespace Mesh.Mcp.Connections;

/// <summary>
/// Makes the SDK begin with <c>initialize</c>, and take any version. It would first send <c>server/discover</c>,
/// and fail if an older server answers that with an empty result.
/// </summary>
internal sealed class HandshakeTransport(IClientTransport inner) : IClientTransport
{
    public string Name => inner.Name;

    public async Task<ITransport> ConnectAsync(CancellationToken cancellationToken = default) => new Session(await inner.ConnectAsync(cancellationToken));

    private sealed class Session(ITransport inner) : ITransport
    {
        public string? SessionId => inner.SessionId;

        public ChannelReader<JsonRpcMessage> MessageReader => inner.MessageReader;

        public Task SendMessageAsync(JsonRpcMessage message, CancellationToken cancellationToken = default) =>
            message is JsonRpcRequest { Method: RequestMethods.ServerDiscover }
                ? Task.FromException(new McpProtocolException("Not sent.", McpErrorCode.MethodNotFound))
                : inner.SendMessageAsync(message, cancellationToken);

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
