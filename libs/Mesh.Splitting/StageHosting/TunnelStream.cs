using System.Net;
using System.Runtime.CompilerServices;
using Mesh.Runner.Http;
using Mesh.Tunnels;

namespace Mesh.Splitting.StageHosting;

/// <summary>A POST to a machine whose body and response last until it is disposed. Every write keeps the machine's lease.</summary>
internal sealed class TunnelStream : DuplexStream
{
    private readonly MachineTunnel _tunnel;
    private readonly HttpRequestMessage _request;
    private readonly Body _body = new();
    private HttpResponseMessage? _response;
    private Stream _input = Null, _output = Null;
    private CancellationTokenRegistration _watch;
    private volatile bool _isClosed;

    private TunnelStream(MachineTunnel tunnel, string path)
    {
        (_tunnel, _request) = (tunnel, MachineTunnel.Request(HttpMethod.Post, path));
        _request.Content = _body;
    }

    public static async Task<Stream> OpenAsync(MachineTunnel tunnel, string path, CancellationToken cancellationToken)
    {
        var stream = new TunnelStream(tunnel, path);
        try
        {
            var response = stream._response = await tunnel.Client.SendAsync(stream._request, cancellationToken);
            if (!response.IsSuccessStatusCode)
                throw new IOException(response.StatusCode switch
                {
                    HttpStatusCode.ServiceUnavailable => HaltRule.Reason,
                    HttpStatusCode.Gone => RunningStage.Freed,
                    var status => $"It answers with the status {(int)status}.",
                });
            (stream._input, stream._output) = (await response.Content.ReadAsStreamAsync(cancellationToken), await stream._body.Opened.Task.WaitAsync(cancellationToken));
            stream._watch = tunnel.Ended.UnsafeRegister(static stream => ((Stream)stream!).Dispose(), stream);
            return stream;
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            return await _input.ReadAsync(buffer, cancellationToken);
        }
        catch (Exception fault) when (!cancellationToken.IsCancellationRequested)
        {
            throw await BrokenAsync(fault);
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        _tunnel.Lease.OnStep();
        try
        {
            await _output.WriteAsync(buffer, cancellationToken);
            await _output.FlushAsync(cancellationToken);
        }
        catch (Exception fault) when (!cancellationToken.IsCancellationRequested)
        {
            throw await BrokenAsync(fault);
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (Interlocked.Exchange(ref _isClosed, true))
            return;
        _watch.Unregister();
        _response?.Dispose();
        _body.Dispose();
        _request.Dispose();
        base.Dispose(disposing);
    }

    /// <summary>A stream may notice a dead line before its tunnel does. Whoever hears of it must not find the machine among the hosts.</summary>
    private async Task<IOException> BrokenAsync(Exception fault)
    {
        if (!_isClosed)
            await _tunnel.CheckAsync();
        return new($"The link to the machine '{_tunnel.Machine.Name}' has ended.", fault);
    }

    private sealed class Body : HttpContent
    {
        private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource<Stream> Opened { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) => SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            await stream.FlushAsync(cancellationToken);   // headers open a stream
            Opened.TrySetResult(stream);
            await _ended.Task.WaitAsync(cancellationToken);
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }

        /// <summary>Resets the stream.</summary>
        protected override void Dispose(bool disposing)
        {
            _ended.TrySetCanceled();
            base.Dispose(disposing);
        }
    }
}
