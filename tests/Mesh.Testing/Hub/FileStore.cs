using System.Collections.Concurrent;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Mesh.Testing.Hub;

/// <summary>Where the bytes of a <see cref="StandInHub"/>'s files lie: another host than the hub, which nobody has to show a token.</summary>
public sealed class FileStore : IAsyncDisposable
{
    private readonly WebApplication _app = StandInHub.Build();
    private readonly ConcurrentDictionary<string, byte[]> _files = new();

    private FileStore()
    {
    }

    public string Url => _app.Urls.Single();

    public ConcurrentQueue<SeenRequest> Requests { get; } = new();

    /// <summary>For the next downloads, one each.</summary>
    public ConcurrentQueue<Trouble> Troubles { get; } = new();

    /// <summary>Released when a download has become silent.</summary>
    public SemaphoreSlim Silent { get; } = new(0);

    /// <summary>When set, a download that has begun goes on only after this.</summary>
    public Task Gate { get; set; } = Task.CompletedTask;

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
        Requests.Enqueue(StandInHub.See(context.Request));
        await Gate.WaitAsync(context.RequestAborted);
        var (response, bytes) = (context.Response, _files[hash]);
        var trouble = Troubles.TryDequeue(out var next) ? next : new();
        if (trouble.Status is { } status)
        {
            response.StatusCode = status;
            return;
        }
        var from = trouble.KnowsNoRanges ? 0 : (int?)context.Request.GetTypedHeaders().Range?.Ranges.Single().From ?? 0;
        if (from > 0)
            (response.StatusCode, response.Headers.ContentRange) = (206, $"bytes {from}-{bytes.Length - 1}/{bytes.Length}");
        response.Headers.ETag = $"\"{hash}\"";
        response.ContentLength = bytes.Length - from;
        var content = trouble.IsWrong ? new byte[bytes.Length] : bytes;
        await response.Body.WriteAsync(content.AsMemory(from, trouble.BytesSent ?? bytes.Length - from));
        if (trouble.BytesSent is null)
            return;
        await response.Body.FlushAsync();
        if (trouble.Rest is { } rest)
        {
            await rest.WaitAsync(context.RequestAborted);
            await response.Body.WriteAsync(content.AsMemory(from + trouble.BytesSent.Value));
            return;
        }
        // The server closes a connection whose answer is too short. A reset would lose the bytes that a slow reader has not taken yet.
        if (!trouble.IsSilent)
            return;
        Silent.Release();
        await Task.Delay(Timeout.Infinite, context.RequestAborted).ContinueWith(_ => { }, TaskScheduler.Default);
        context.Abort();
    }
}
