using System.Collections.Concurrent;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Mesh.Testing.Hub;

/// <summary>Where the bytes of a <see cref="StandInHub"/>'s files lie: another host than the hub, which nobody has to show a token.</summary>
public sealed class FileStore : IAsyncDisposable
{
    private const int Piece = 1 << 16;

    private readonly WebApplication _app = StandInHub.Build();
    private readonly ConcurrentDictionary<string, byte[]> _files = new();
    private long _bytesSent;

    private FileStore()
    {
    }

    public string Url => _app.Urls.Single();

    public ConcurrentQueue<SeenRequest> Requests { get; } = new();

    /// <summary>
    /// The bytes sent, divided by the size of all its files and rounded down. A resumed download takes several requests, but counts once.
    /// Each interruption adds the few megabytes that were in the socket's buffers.
    /// </summary>
    public long CopiesSent => Interlocked.Read(ref _bytesSent) / _files.Values.Sum(file => (long)file.Length);

    /// <summary>For the next downloads, one each.</summary>
    public ConcurrentQueue<Trouble> Troubles { get; } = new();

    /// <summary>Released when a download has become silent.</summary>
    public SemaphoreSlim Silent { get; } = new(0);

    /// <summary>When set, a download that has begun goes on only after this.</summary>
    public Task Gate { get; set; } = Task.CompletedTask;

    /// <summary>Whoever asks for more at once gets a 400.</summary>
    public int MaxAnswerBytes { get; set; } = int.MaxValue;

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        Silent.Dispose();
    }

    internal static async Task<FileStore> StartAsync()
    {
        var store = new FileStore();
        store._app.MapGet("/store/{hash}", store.SendAsync);
        await store._app.StartAsync();
        return store;
    }

    internal string Add(byte[] bytes)
    {
        var hash = Convert.ToHexStringLower(SHA256.HashData(bytes));
        _files[hash] = bytes;
        return hash;
    }

    private async Task SendAsync(HttpContext context, string hash)
    {
        Requests.EnqueueAndRaise(StandInHub.See(context.Request));
        await Gate.WaitAsync(context.RequestAborted);
        var (response, bytes) = (context.Response, _files[hash]);
        // As on Xet's bridge, a range that the hub was asked for is signed into the address.
        if (context.Request.Query["range"] is [{ } signed] && signed != context.Request.Headers.Range)
        {
            response.StatusCode = 403;
            return;
        }
        var trouble = Troubles.TryDequeue(out var next) ? next : new();
        var range = trouble.KnowsNoRanges ? null : context.Request.GetTypedHeaders().Range?.Ranges.Single();
        var (from, end) = ((int?)range?.From ?? 0, (int?)range?.To + 1 ?? bytes.Length);
        if ((trouble.Status ?? (end - from > MaxAnswerBytes ? 400 : null)) is { } status)
        {
            response.StatusCode = status;
            return;
        }
        if (range is not null)
            (response.StatusCode, response.Headers.ContentRange) = (206, $"bytes {from}-{end - 1}/{bytes.Length}");
        response.Headers.ETag = $"\"{hash}\"";
        response.ContentLength = end - from;
        var content = trouble.IsWrong ? new byte[bytes.Length] : bytes;
        await WriteAsync(response, content.AsMemory(from, trouble.BytesSent ?? end - from));
        if (trouble.BytesSent is null)
            return;
        await response.Body.FlushAsync();
        if (trouble.Rest is { } rest)
        {
            await rest.WaitAsync(context.RequestAborted);
            await WriteAsync(response, content.AsMemory(from + trouble.BytesSent.Value));
            return;
        }
        // The server closes a connection whose answer is too short. A reset would lose the bytes that a slow reader has not taken yet.
        if (!trouble.IsSilent)
            return;
        Silent.Release();
        await Task.Delay(Timeout.Infinite, context.RequestAborted).ContinueWith(_ => { }, TaskScheduler.Default);
        context.Abort();
    }

    /// <summary>In pieces, so that the count ends when the client has left.</summary>
    private async Task WriteAsync(HttpResponse response, ReadOnlyMemory<byte> bytes)
    {
        for (var at = 0; at < bytes.Length; at += Piece)
        {
            var piece = bytes.Slice(at, Math.Min(Piece, bytes.Length - at));
            Interlocked.Add(ref _bytesSent, piece.Length);
            if ((await response.BodyWriter.WriteAsync(piece)).IsCompleted)
                return;
        }
    }
}
