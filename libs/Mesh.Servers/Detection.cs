using System.Text.Json;
using Mesh.Servers.Programs;
using Mesh.Servers.Programs.Ollama;
using Mesh.Servers.Programs.OpenAI;
using Mesh.Servers.Wire;

namespace Mesh.Servers;

/// <summary>Finds out which program a server is.</summary>
internal static class Detection
{
    /// <param name="last">It is kept if it is still the same Ollama, whose details take long to read.</param>
    public static async Task<ServerProgram> RunAsync(ServerHttp http, ServerProgram? last, CancellationToken cancellationToken)
    {
        var list = await http.AskAsync("v1/models", null, cancellationToken);
        var owner = list.Expect().At("data").Models().FirstOrDefault().At("owned_by").Text();
        // A mesh has the routes of the others too, so it comes first.
        if (list.IsOfMesh)
            return new MeshProgram(http);
        if (owner == "llamacpp" || list.Product == "llama.cpp")
            return new LlamaProgram(http);
        if (owner == "vllm")
            return new VllmProgram(http);
        if (owner == "sglang")
            return new SglangProgram(http);
        // KoboldCpp imitates a part of Ollama's API.
        if (owner != "koboldcpp" && (await ProbeAsync("api/version")).At("version").Text() is { Length: > 0 } text && (await ProbeAsync("api/ps")).At("models").Exists())
        {
            var version = Version.TryParse(text.Split('-')[0], out var number) && number is not { Major: 0, Minor: 0 } ? number : null;
            return last is OllamaProgram same && same.Version == version ? same : new OllamaProgram(http, version);
        }
        if ((await ProbeAsync("api/v1/models")).At("models") is { ValueKind: JsonValueKind.Array } models && models.Items().All(model => model.At("loaded_instances").Exists()))
            return new LmStudioProgram(http, isOld: false);
        if ((await ProbeAsync("api/v0/models")).At("data").First().At("compatibility_type").Exists())
            return new LmStudioProgram(http, isOld: true);
        try
        {
            // Its list may be open to all. A chat without a model and messages tests the key, and computes nothing.
            if (await http.AskAsync("v1/chat/completions", [], cancellationToken) is { Status: 401 or 403 } refusal)
                refusal.Expect();
        }
        catch (HttpRequestException fault) when (fault.InnerException is IOException)
        {
            // mlx-lm closes the connection instead. If the server has died, its list fails next.
            return new CompatibleProgram(http) { NeedsLimit = true };
        }
        return new CompatibleProgram(http);

        // A passing failure must not make a known program look like an unknown one.
        async Task<JsonElement> ProbeAsync(string path) => await http.AskAsync(path, null, cancellationToken) switch
        {
            { Status: 200 } reply => reply.Body,
            { Status: 429 or > 501 } reply => reply.Expect(),
            _ => default,
        };
    }
}
