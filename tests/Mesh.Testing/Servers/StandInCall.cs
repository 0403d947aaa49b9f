using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;

namespace Mesh.Testing.Servers;

/// <summary>One request to a <see cref="StandInServer"/>, and the ways to answer it.</summary>
public sealed class StandInCall(HttpContext context, JsonObject body)
{
    private readonly TaskCompletionSource _left = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Valid only while the route runs.</summary>
    public HttpContext Context { get; } = context;

    public JsonObject Body => body;

    public string Path { get; } = context.Request.Path;

    public string Query { get; } = context.Request.QueryString.ToString();

    public string Connection { get; } = context.Connection.Id;

    public string? Via { get; } = context.Request.Headers["x-mesh-via"];

    /// <summary>The client has closed the connection of a call that stalls.</summary>
    public bool HasLeft => _left.Task.IsCompleted;

    public Task JsonAsync(object value, int status = 200)
    {
        Context.Response.StatusCode = status;
        return WriteAsync(JsonSerializer.Serialize(value));
    }

    public Task ErrorAsync(int status, string message) => JsonAsync(new { error = new { message } }, status);

    public Task WriteAsync(string text) => Context.Response.WriteAsync(text, Context.RequestAborted);

    public Task ChunkAsync(object chunk) => WriteAsync($"data: {JsonSerializer.Serialize(chunk)}\n\n");

    public Task DeltaAsync(object delta) => ChunkAsync(new { choices = new[] { new { delta } } });

    public Task TextAsync(string text) => Path == StandInServer.Chat ? DeltaAsync(new { content = text }) : ChunkAsync(new { choices = new[] { new { text } } });

    public async Task EndAsync(int tokens, string reason = "stop")
    {
        await ChunkAsync(new { choices = new[] { new { finish_reason = reason } } });
        await ChunkAsync(new { choices = Array.Empty<object>(), usage = new { prompt_tokens = 10, completion_tokens = tokens } });
        await WriteAsync("data: [DONE]\n\n");
    }

    /// <summary>A whole answer, within the request's limit of tokens.</summary>
    public async Task AnswerAsync(params string[] pieces)
    {
        var count = Math.Min(pieces.Length, (int?)body["max_tokens"] ?? int.MaxValue);
        foreach (var piece in pieces[..count])
            await TextAsync(piece);
        await EndAsync(count, count < pieces.Length ? "length" : "stop");
    }

    /// <summary>Sends nothing more until the client leaves.</summary>
    public async Task StallAsync()
    {
        await using (Context.RequestAborted.Register(_left.SetResult))
            await _left.Task;
        Signals.Raise();
    }
}
