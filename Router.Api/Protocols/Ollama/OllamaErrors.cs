using System.Text.Json;
using Mesh.Contracts.Requests;
using Router.Api.Http.Errors;
using Router.Api.Http.Json;

namespace Router.Api.Protocols.Ollama;

/// <summary><c>{"error":"..."}</c>, and the messages that Ollama's clients look for.</summary>
internal sealed class OllamaErrors : IErrorFormat
{
    public static OllamaErrors Format { get; } = new();

    void IErrorFormat.Write(Utf8JsonWriter json, HttpContext context, ApiException error) => Write(json, error);

    public static void Write(Utf8JsonWriter json, ApiException error)
    {
        json.WriteStartObject();
        json.WriteString(Names.Error, error.Message);
        json.WriteEndObject();
    }

    public static ApiException NotFound(string model) => ApiErrors.NotFound($"model '{model}' not found", "model", "model_not_found");

    public static ApiException Lacks(string model, string capability) => ApiErrors.Invalid("model", $"\"{model}\" does not support {capability}", "model_not_supported");

    public static ApiException Images(string path) => ApiErrors.Unsupported(path, $"images are not supported: the models read only text. Remove '{path}'.");
}
