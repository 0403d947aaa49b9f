using System.Text.Json;
using Mesh.Contracts.Requests;
using Router.Api.Http.Errors;
using Router.Api.Http.Json;
using Router.Api.Protocols.Reading;

namespace Router.Api.Protocols.LlamaServer;

/// <summary><c>{"error":{"code","message","type"}}</c>, where the code is the status.</summary>
internal sealed class LlamaErrors : IErrorFormat
{
    void IErrorFormat.Write(Utf8JsonWriter json, HttpContext context, ApiException error) => Write(json, error);

    public static void Write(Utf8JsonWriter json, ApiException error)
    {
        json.WriteStartObject();
        json.WriteStartObject(Names.Error);
        json.WriteNumber(Names.Code, error.Status);
        json.WriteString(Names.Message,
            error.Overflow is null ? error.Message : error.Overflow.ForLlamaServer() + EmbeddingInputs.WhichText(error));
        json.WriteString(Names.Type, error.Overflow is null ? error.Type : "exceed_context_size_error");
        if (error.Overflow is { } overflow)
        {
            json.WriteNumber("n_prompt_tokens"u8, overflow.Tokens);
            json.WriteNumber("n_ctx"u8, overflow.Limit);
        }
        json.WriteEndObject();
        json.WriteEndObject();
    }
}
