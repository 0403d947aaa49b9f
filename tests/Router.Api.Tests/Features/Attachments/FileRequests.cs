using System.Text;
using System.Text.Json;

namespace Router.Api.Tests.Features.Attachments;

/// <summary>Requests with files, in the form of each API.</summary>
internal static class FileRequests
{
    public const string Chat = "/v1/chat/completions", Responses = "/v1/responses", Messages = "/v1/messages";

    public static readonly object Yes = new { role = "assistant", content = "Yes." };

    /// <summary>Far longer than any test's context. Only one paragraph in its middle names the zebra.</summary>
    public static readonly string Long = string.Join("\n\n", Enumerable.Range(0, 600).Select(i =>
        i == 300 ? "The zebra is called Otto." : $"Paragraph {i}: and there was evening, and there was morning, and it was good."));

    public static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    public static object File(string path, string name, string text) => Encoded(path, name, Base64(text));

    public static object Encoded(string path, string name, string data) => path switch
    {
        Responses => new { type = "input_file", filename = name, file_data = $"data:text/plain;base64,{data}" },
        Messages => new { type = "document", title = name, source = new { type = "base64", media_type = "application/pdf", data } },
        _ => (object)new { type = "file", file = new { filename = name, file_data = data } },
    };

    public static object User(params object[] parts) =>
        new { role = "user", content = parts.Select(part => part is string text ? new { type = "text", text } : part) };

    public static Dictionary<string, object> Body(string path, params object[] messages) =>
        new() { ["model"] = "mesh", [path == Responses ? "input" : "messages"] = messages };

    public static Dictionary<string, object> With(this Dictionary<string, object> body, string name, object value) => new(body) { [name] = value };

    /// <summary>The texts of a list in an answer's <c>mesh</c>.</summary>
    public static string[] Note(this JsonElement answer, string name) =>
        answer.TryGetProperty("mesh", out var mesh) && mesh.TryGetProperty(name, out var list) ? list.Deserialize<string[]>()! : [];

    public static string LastPrompt(this RouterHost router) => ScriptedWorkers.Tokenizer.Decode(router.Loop.Requests[^1].Prompt.Span);

    public static Task<RouterHost> StartAsync(int context = 2048)
    {
        var workers = new ScriptedWorkers { ContextLength = context };
        workers.Put("alpha", Mesh.Contracts.Experts.ExpertState.Ready);
        return RouterHost.StartAsync(workers);
    }
}
