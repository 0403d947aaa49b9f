using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Servers;
using Mesh.Servers.Wire;

namespace Mesh.Servers.Relaying;

/// <summary>The body of a POST. It has exactly one of its fields.</summary>
internal sealed record RelayCall(ServerRequest? Answer = null, ServerTexts? Embed = null, string? Unload = null, ServerRequest? Count = null);

/// <summary>A line of the reply. It has one of its fields.</summary>
/// <param name="Tokens">Ends the reply to a call that embeds, counts or unloads.</param>
internal sealed record RelayLine(ServerEvent? Event = null, float[]? Vector = null, int? Tokens = null, RelayFault? Fault = null)
{
    /// <summary>Beside <see cref="Tokens"/>, see <see cref="ServerVectors.Truncated"/>.</summary>
    public int Truncated { get; init; }

    /// <summary>Throws the line's fault, if it has one.</summary>
    public static RelayLine Read(ReadOnlySpan<byte> json) => JsonSerializer.Deserialize<RelayLine>(json, RelayJson.Replies) switch
    {
        null => throw new JsonException(),
        { Fault: { } fault } => throw fault.ToException(),
        var line => line,
    };
}

/// <param name="IsOfRequest">It is an <see cref="ApiException"/>, and no <see cref="ServerException"/>.</param>
internal sealed record RelayFault(string? Message, bool IsOfRequest = false, bool IsRefusal = false, string? Parameter = null, string? Code = null, int Tokens = 0, int Limit = 0)
{
    public static RelayFault Of(Exception fault) => fault is ApiException api
        ? new(api.Message, IsOfRequest: true, IsRefusal: false, api.Parameter, api.Code, api.Overflow?.Tokens ?? 0, api.Overflow?.Limit ?? 0)
        : new(fault.Message, IsRefusal: fault is ServerException { IsRefusal: true });

    public Exception ToException()
    {
        var (message, parameter) = (ForeignText.Error(Message ?? "It has failed."), Parameter is null ? null : ForeignText.Name(Parameter));
        if (!IsOfRequest)
            return new ServerException(message) { IsRefusal = IsRefusal };
        // A machine must not speak for the mesh, for example by saying that it is halted.
        return Code switch
        {
            Faults.TooLong when Tokens > 0 && Limit > 0 => ApiErrors.ContextLength(parameter ?? "messages", Tokens, Limit),
            Faults.TooLong or ApiErrors.UnsupportedValue or "invalid_image" or "content_filter" => ApiErrors.Invalid(parameter, message, Code),
            _ => ApiErrors.Invalid(parameter, message),
        };
    }
}

internal static class RelayJson
{
    public static JsonSerializerOptions Replies { get; } = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        MaxDepth = 128,
    };

    /// <summary>A machine must not drop a field that it does not know.</summary>
    public static JsonSerializerOptions Calls { get; } = new(Replies) { UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow, RespectNullableAnnotations = true };
}
