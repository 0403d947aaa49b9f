using System.Net;
using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Governance.Acts;
using Mesh.Platform.Paths;

namespace Mesh.Tool.Client;

/// <summary>Refusals in plain words: what the mesh says, and what can be done about it.</summary>
internal static class Problem
{
    public const string Alone = "The mesh cannot be reached. This machine answers alone, from the models that it has.";

    public const string Governance = "governance", Router = "router";

    private static readonly Dictionary<string, string> Advice = new()
    {
        [ActCode.UnknownMember] = "`mesh member list` shows the members.",
        [ActCode.WrongSignature] = "Compare your key with `mesh member list`. `mesh member rotate` proposes a new one.",
        [ActCode.WrongRole] = "`mesh member list` shows who has which role.",
        [ActCode.OwnProposal] = "Another member must do this.",
        [ActCode.Late] = "Propose it again if it is still needed.",
        [ActCode.DoubleVote] = "The first vote counts.",
        [ActCode.DomainReadOnly] = "`mesh propose lift DOMAIN` proposes to make it writable again.",
        [ActCode.Halted] = "`mesh status` shows the halts; `mesh resume` ends them.",
        [ActCode.TooLarge] = "",
        ["quorum_unavailable"] = "It is saved and takes effect when a majority of the nodes is back.",
        ["no_lease"] = "Retry when a majority of the nodes is back.",
        ["ledger_unavailable"] = "It is safe to retry.",
    };

    public static string HowToStart => "Start one with `mesh run MODEL` or `mesh serve`"
        + $"{(Installation.Folder is null ? ", or with `dotnet run --project AppHost`" : "")}. For another mesh, set --url or MESH_URL.";

    /// <summary>Whether a refusal passes by itself. The same request may be sent again: an act is known by its hash.</summary>
    public static bool IsPassing(string? code) => code is "quorum_unavailable" or "no_lease" or "ledger_unavailable";

    /// <summary>The answer of a router or of governance, whichever form of error it has.</summary>
    public static ToolException Of(HttpStatusCode status, byte[] body, Uri url, string service = Governance)
    {
        var (code, detail, isOllamas) = Read(body);
        if (code is not null && Advice.TryGetValue(code, out var advice))
            return new(IsPassing(code) ? ExitCode.TimedOut : ExitCode.Refused, $"{detail ?? code} {advice}".TrimEnd()) { Reason = code };
        // Ollama's errors have no code. One that forbids says itself what is missing.
        if (status is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden && code is null or "invalid_api_key" && !(status == HttpStatusCode.Forbidden && isOllamas))
            return new(ExitCode.Refused, $"{url} requires an API key: set --api-key or MESH_API_KEY. {detail}".TrimEnd());
        // The router does answer, and says why the model cannot.
        if ((code is ApiErrors.NoneReady or "mesh_unreachable" or "replica_not_ready" || (isOllamas && (int)status >= 500)) && detail is not null)
            return new(ExitCode.Unreachable, detail);
        if ((int)status >= 500)
            return new(ExitCode.Unreachable, $"{char.ToUpperInvariant(service[0])}{service[1..]} does not answer at {url}: {detail ?? $"status {(int)status}"}") { Reason = code };
        if (status == HttpStatusCode.NotFound && code is not ("request_not_found" or "user_not_found" or "model_not_found")
            && code is not ("vector_store_not_found" or "file_not_found" or "batch_not_found")
            && (code is null || service != Governance))
            return new(ExitCode.Unreachable, $"There is no {service} at {url}.{(service == Governance ? " Is Mesh:Governance enabled there?" : "")}");
        return new(ExitCode.Refused, detail ?? $"{url} refused the request with status {(int)status}.") { Reason = code };
    }

    /// <summary>ProblemDetails with a code, OpenAI's error object, or Ollama's error text.</summary>
    private static (string? Code, string? Detail, bool IsOllamas) Read(byte[] body)
    {
        try
        {
            var json = JsonElement.Parse(body);
            if (json.ValueKind != JsonValueKind.Object)
                return default;
            return json.TryGetProperty("error", out var error) && error.ValueKind == JsonValueKind.Object ? (Text(error, "code"), Text(error, "message"), false)
                : Text(json, "error") is { } text ? (null, text, true)
                : (Text(json, "code"), Text(json, "detail"), false);
        }
        catch (JsonException)
        {
            return default;
        }
    }

    private static string? Text(JsonElement json, string name) => json.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString() : null;
}
