using System.Buffers;
using System.Text;
using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Platform.Keys;

namespace Mesh.Features.Batches;

/// <summary>One request of a batch.</summary>
/// <param name="Place">Its line in the file, from 1.</param>
/// <param name="Attempts">How often it has failed after it had begun.</param>
public sealed record BatchLine(string Batch, int Place, string CustomId, string Model, string Body, int Attempts = 0)
{
    /// <summary>The same in every attempt.</summary>
    public string Id => $"batch_req_{Batch["batch_".Length..]}_{Place}";

    /// <summary>Its line in a result file.</summary>
    internal LineResult ResultOf(LineReply reply)
    {
        using var body = JsonDocument.Parse(reply.Body);
        return new(reply.Status != StatusCodes.Status200OK, BatchUsage.Of(body.RootElement), Write(json =>
        {
            json.WriteStartObject("response");
            json.WriteNumber("status_code", reply.Status);
            json.WriteString("request_id", reply.RequestId);
            json.WriteStartObject("headers");
            foreach (var (name, value) in reply.Headers)
                json.WriteString(name, value);
            json.WriteEndObject();
            json.WritePropertyName("body");
            body.WriteTo(json);
            json.WriteEndObject();
            json.WriteNull("error");
        }));
    }

    /// <summary>The same for a line that got no reply.</summary>
    internal string WithoutReply(string code, string message) => Write(json =>
    {
        json.WriteNull("response");
        json.WriteStartObject("error");
        json.WriteString("code", code);
        json.WriteString("message", message);
        json.WriteEndObject();
    });

    private string Write(Action<Utf8JsonWriter> rest)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = Writers.Create(bytes))
        {
            json.WriteStartObject();
            json.WriteString("id", Id);
            json.WriteString("custom_id", CustomId);
            json.WriteNumber("line", Place);
            rest(json);
            json.WriteEndObject();
        }
        return Encoding.UTF8.GetString(bytes.WrittenSpan);
    }
}

/// <summary>What the line's route would have sent.</summary>
/// <param name="Fault">Set unless the status is 200.</param>
public sealed record LineReply(
    int Status, string RequestId, IEnumerable<(string Name, string Value)> Headers, ReadOnlyMemory<byte> Body, ApiException? Fault = null);

public sealed record LineResult(bool HasFailed, BatchUsage Usage, string Json);

/// <summary>Reads and answers lines as their routes would.</summary>
public interface ILineRoutes
{
    /// <returns>The refusal of a body that its route would not read. Null: it is sound.</returns>
    Task<LineReply?> CheckAsync(Batch batch, MeshIdentity sender, JsonElement body, CancellationToken cancellationToken);

    /// <summary>Throws only when it is cancelled.</summary>
    Task<LineReply> RunAsync(Batch batch, MeshIdentity sender, BatchLine line, CancellationToken cancellationToken);
}

/// <summary>Tokens.</summary>
public readonly record struct BatchUsage(long Input, long Cached, long Output, long Reasoning)
{
    public static BatchUsage operator +(BatchUsage a, BatchUsage b) =>
        new(a.Input + b.Input, a.Cached + b.Cached, a.Output + b.Output, a.Reasoning + b.Reasoning);

    /// <summary>The Responses API has other names than the rest.</summary>
    internal static BatchUsage Of(JsonElement reply)
    {
        if (new JsonFields(reply).Object("usage") is not { } usage)
            return default;
        var (input, output) = usage.Has("input_tokens") ? ("input_tokens", "output_tokens") : ("prompt_tokens", "completion_tokens");
        return new(Count(usage, input), Count(usage.Object($"{input}_details"), "cached_tokens"),
            Count(usage, output), Count(usage.Object($"{output}_details"), "reasoning_tokens"));

        static long Count(JsonFields? fields, string name) => fields?.Integer(name, 0, long.MaxValue) ?? 0;
    }
}
