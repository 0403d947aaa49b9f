using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using Mesh.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Router.Api.Tests.Console;

/// <summary>Answers in place of a model that sees, and keeps what the client sent.</summary>
internal sealed class RecordedChats
{
    private const string Answer = """
        data: {"choices":[{"delta":{"content":"A cat."},"finish_reason":"stop"}],"usage":{"prompt_tokens":297,"completion_tokens":3,"total_tokens":300}}

        data: [DONE]


        """;

    /// <summary>Of each request, the texts, the files and the images' URLs in their order.</summary>
    public ConcurrentQueue<string[]> Requests { get; } = [];

    public ConcurrentQueue<string[]> Counted { get; } = [];

    /// <summary>The same of the requests that read ahead, which are not among the others.</summary>
    public ConcurrentQueue<string[]> ReadAhead { get; } = [];

    public int ReadAheadStatus { get; init; } = StatusCodes.Status200OK;

    public ConcurrentQueue<JsonElement> Bodies { get; } = [];

    public static string FileOf(string name) => Path.Combine(Checkout.Root, "tests/Mesh.Inference.Tests/Images/Pictures/files", name);

    public static string UrlOf(string name, string type) => $"data:image/{type};base64,{Convert.ToBase64String(File.ReadAllBytes(FileOf(name)))}";

    public void Map(WebApplication app) => app.Use(async (context, next) =>
    {
        var isChat = context.Request.Path == "/v1/chat/completions";
        if (!isChat && context.Request.Path != "/v1/tokenize")
        {
            await next(context);
            return;
        }
        var request = await context.Request.ReadFromJsonAsync<JsonElement>(context.RequestAborted);
        if (request.TryGetProperty("mesh", out var mesh) && mesh.TryGetProperty("read_ahead", out _))
        {
            ReadAhead.Enqueue([.. request.GetProperty("messages").EnumerateArray().SelectMany(message => PartsOf(message.GetProperty("content")))]);
            Signals.Raise();
            context.Response.StatusCode = ReadAheadStatus;
            return;
        }
        if (isChat)
            Bodies.Enqueue(request);
        if (request.TryGetProperty("messages", out var messages))
            (isChat ? Requests : Counted).Enqueue([.. messages.EnumerateArray().SelectMany(message => PartsOf(message.GetProperty("content")))]);
        await context.Response.WriteAsync(isChat ? Answer : """{"count":10}""", context.RequestAborted);
    });

    /// <summary>A file is its name, a colon and its text.</summary>
    public static IEnumerable<string> PartsOf(JsonElement content) =>
        content.ValueKind == JsonValueKind.String ? [content.GetString()!] : content.EnumerateArray().Select(part =>
            part.TryGetProperty("image_url", out var image) ? $"{image.GetProperty("url")}"
            : part.TryGetProperty("file", out var file) ? $"{file.GetProperty("filename")}: {TextOf($"{file.GetProperty("file_data")}")}"
            : $"{part.GetProperty("text")}");

    private static string TextOf(string dataUrl) => Encoding.UTF8.GetString(Convert.FromBase64String(dataUrl.Split(',')[1]));
}
