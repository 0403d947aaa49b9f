using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Mesh.Testing.Governance;

/// <summary>A request that an <see cref="Inbox"/> got.</summary>
public sealed record Post(string Path, IReadOnlyDictionary<string, string> Headers, string Body)
{
    public JsonElement Json => JsonElement.Parse(Body);

    public string Id => Headers["webhook-id"];

    public string Type => Json.GetProperty("type").GetString()!;

    public string Data(string field) => Json.GetProperty("data").GetProperty(field).ToString();
}

/// <summary>A receiver of notifications on loopback.</summary>
public sealed class Inbox : IAsyncDisposable
{
    public const string Secret = "whsec_c2VjcmV0LW9mLXRoZS10ZXN0cy0wMTIzNDU2Nzg5";

    /// <summary>The secret part of its URL.</summary>
    public const string Token = "T0KEN-in-the-path";

    private readonly ConcurrentQueue<Post> _attempts = [], _taken = [];
    private readonly WebApplication _app;

    private Inbox(int port)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls($"http://127.0.0.1:{port}");
        _app = builder.Build();
        _app.Run(async context =>
        {
            using var reader = new StreamReader(context.Request.Body);
            var headers = context.Request.Headers.ToDictionary(header => header.Key.ToLowerInvariant(), header => $"{header.Value}");
            var (post, answer) = (new Post(context.Request.Path, headers, await reader.ReadToEndAsync()), Answer);
            _attempts.EnqueueAndRaise(post);
            await answer(post, context);
            if (context.Response.StatusCode < 300)
                _taken.EnqueueAndRaise(post);
        });
    }

    public string Url => $"{_app.Urls.First()}/{Token}";

    public Func<Post, HttpContext, Task> Answer { get; set; } = (_, _) => Task.CompletedTask;

    public Post[] Attempts => [.. _attempts];

    /// <summary>Those that it answered with success.</summary>
    public Post[] Taken => [.. _taken];

    public static async Task<Inbox> StartAsync(int port = 0)
    {
        var inbox = new Inbox(port);
        await inbox._app.StartAsync();
        return inbox;
    }

    public void AnswerWith(Func<Post, int> status, params (string Name, string Value)[] headers) => Answer = (post, context) =>
    {
        context.Response.StatusCode = status(post);
        foreach (var (name, value) in headers)
            context.Response.Headers[name] = value;
        return Task.CompletedTask;
    };

    public void Hang() => Answer = (_, context) => Task.Delay(Timeout.Infinite, context.RequestAborted);

    public async Task<Post[]> TakenAsync(int count)
    {
        await Signals.UntilAsync(
            () => _taken.Count >= count, $"{count} messages have come", seen: () => string.Join('\n', _attempts.Select(post => post.Body)));
        return Taken;
    }

    /// <summary>What it has taken is still confirmed, so that no sender repeats it.</summary>
    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync();
        await _app.DisposeAsync();
    }
}
