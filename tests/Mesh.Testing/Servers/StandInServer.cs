using System.Collections.Concurrent;
using System.Net;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Mesh.Testing.Servers;

/// <summary>A scriptable server on loopback. At first it is an unknown server with OpenAI's API, whose one model says "Rome.".</summary>
public sealed class StandInServer : IAsyncDisposable
{
    public const string Chat = "/v1/chat/completions", Model = "model";
    private readonly WebApplication _app;
    private int _isDisposed;

    private StandInServer()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _app = builder.Build();
        _app.Run(ServeAsync);
        Routes["/v1/models"] = call => call.JsonAsync(new { data = Models.Select(id => new { id }) });
        Routes[Chat] = call => call.AnswerAsync("Rome", ".");
    }

    public Uri Url { get; private set; } = null!;

    public IReadOnlyList<string> Models { get; set; } = [Model];

    /// <summary>If set, every POST needs it.</summary>
    public string? Key { get; set; }

    public Func<StandInCall, Task> OnEmptyBody { get; set; } = call => call.ErrorAsync(400, "The body is empty.");

    /// <summary>By path. The route "*" takes the rest.</summary>
    public ConcurrentDictionary<string, Func<StandInCall, Task>> Routes { get; } = [];

    /// <summary>The requests that had the key and, if they are POSTs, a body with fields.</summary>
    public ConcurrentQueue<StandInCall> Calls { get; } = [];

    public static async Task<StandInServer> StartAsync()
    {
        var server = new StandInServer();
        await server._app.StartAsync();
        server.Url = new(server._app.Urls.Single());
        return server;
    }

    /// <summary>Breaks the open connections, as a killed server does.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 1)
            return;
        await _app.StopAsync(new CancellationToken(canceled: true));
        await _app.DisposeAsync();
    }

    private async Task ServeAsync(HttpContext context)
    {
        var isPost = context.Request.Method == "POST";
        var call = new StandInCall(context, isPost ? (await JsonNode.ParseAsync(context.Request.Body))!.AsObject() : []);
        if (isPost && Key is not null && context.Request.Headers.Authorization != $"Bearer {Key}")
            await call.ErrorAsync(401, "Invalid key");
        else if (isPost && call.Body.Count == 0)
            await OnEmptyBody(call);
        else
        {
            Calls.Enqueue(call);
            Signals.Raise();
            await ((Routes.GetValueOrDefault(call.Path) ?? Routes.GetValueOrDefault("*"))?.Invoke(call) ?? call.JsonAsync(new { detail = "Not Found" }, 404));
        }
    }
}
