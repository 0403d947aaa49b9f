using System.Buffers;
using System.Net;
using Mesh.Contracts;
using Mesh.Contracts.Streams;

namespace Mesh.Tunnels;

/// <summary>Hands a request on to a machine and its answer back, both as they come: for streams that last as for single questions.</summary>
public static class Relay
{
    /// <summary>An idle stream holds two of them, and a gateway has thousands of streams.</summary>
    private const int BufferBytes = 8 << 10;

    private static readonly string[] Handed = ["Content-Type", "x-mesh-lamport", StreamContract.HeadsHeader, StreamContract.IdleBeatsHeader, MeshProtocol.Header];

    /// <param name="path">At the machine.</param>
    /// <param name="onSent">Is called before each part of the request's body goes to the machine.</param>
    /// <exception cref="HttpRequestException">The machine is not reached.</exception>
    public static async Task SendAsync(
        HttpContext context, Tunnel tunnel, string path, Action<ReadOnlySpan<byte>>? onSent, CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, tunnel.Ended);
        using var request = Tunnel.Request(new(context.Request.Method), path);
        if (!HttpMethods.IsGet(context.Request.Method))
            request.Content = new Body(context.Request.Body, onSent, either.Token);
        foreach (var name in Handed)
            if (context.Request.Headers.TryGetValue(name, out var values) && !request.Headers.TryAddWithoutValidation(name, (string?)values))
                request.Content?.Headers.TryAddWithoutValidation(name, (string?)values);
        using var response = await tunnel.Client.SendAsync(request, either.Token);
        context.Response.StatusCode = (int)response.StatusCode;
        foreach (var name in Handed)
            if (response.Headers.TryGetValues(name, out var values) || response.Content.Headers.TryGetValues(name, out values))
                context.Response.Headers[name] = values.First();
        await CopyAsync(await response.Content.ReadAsStreamAsync(either.Token), context.Response.Body, null, either.Token);
    }

    /// <summary>Nothing waits for more to come: a token is a small frame.</summary>
    private static async Task CopyAsync(Stream from, Stream to, Action<ReadOnlySpan<byte>>? onRead, CancellationToken cancellationToken)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            await to.FlushAsync(cancellationToken);   // headers open a stream
            while (await from.ReadAsync(buffer, cancellationToken) is > 0 and var read)
            {
                onRead?.Invoke(buffer.AsSpan(0, read));
                await to.WriteAsync(buffer.AsMemory(0, read), cancellationToken);
                await to.FlushAsync(cancellationToken);
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private sealed class Body(Stream source, Action<ReadOnlySpan<byte>>? onSent, CancellationToken ended) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) => CopyAsync(source, stream, onSent, ended);

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
