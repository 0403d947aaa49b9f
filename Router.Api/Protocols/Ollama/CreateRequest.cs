using System.Text.Json;
using Mesh.Chat.Text;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Platform.Catalog;

namespace Router.Api.Protocols.Ollama;

/// <summary>The body of <c>POST /api/create</c>. What is null or empty is inherited.</summary>
internal sealed record CreateRequest(string Name, string From)
{
    public const int MaxName = 256;

    private const int MaxText = 64 * 1024, MaxEntries = 128;

    public string? System { get; private init; }
    public string? Template { get; private init; }
    public string? License { get; private init; }
    public TagMessage[] Messages { get; private init; } = [];
    public WrittenParameter[] Parameters { get; private init; } = [];

    /// <summary>Their digests.</summary>
    public string[] Adapters { get; private init; } = [];

    public string[] Notes { get; private init; } = [];
    public bool Streams { get; private init; }
    public bool IsDryRun { get; private init; }

    public static CreateRequest Read(JsonFields body)
    {
        if (Array.Find(["files", "draft_files", "quantize", "remote_host"], body.HasSome) is { } field)
            throw ApiErrors.Invalid(field, $"'{field}' is not supported: a created model shares the weights of one that the mesh has. "
                + "Add the weights with `mesh pull`, and name that model in FROM.", ApiErrors.UnsupportedValue);
        var parameters = (body.Object("parameters")?.Fields() ?? [])
            .SelectMany(one => ValuesOf(one.Value), (one, value) => new WrittenParameter(one.Name, value.GetRawText())).ToArray();
        if (parameters.Length > MaxEntries || parameters.Any(one => one.Name.Length + one.Value.Length > 2048))
            throw ApiErrors.Invalid("parameters", "There are too many parameters, or one is too long.");
        if (NamedTags.WrongIn(parameters) is { } wrong)
            throw ApiErrors.Invalid("parameters", $"The parameter '{wrong}' is unknown, or its value is out of range.");
        return new(OllamaFields.ReadName(body), body.RequiredText("from", MaxName))
        {
            System = OrNull(body.Text("system", MaxText)),
            Template = OrNull(body.Text("template", MaxText)),
            License = !body.TryGet("license", out var license) ? null
                : OrNull(string.Join('\n', ValuesOf(license).Select(one => JsonFields.TextOf(one, "license")))),
            Messages = [.. (body.Array("messages", MaxEntries)?.EnumerateArray() ?? default).Select(ReadMessage)],
            Parameters = parameters,
            Adapters = [.. (body.Object("adapters")?.Fields() ?? []).Select(one => JsonFields.TextOf(one.Value, "adapters"))],
            Notes = [.. ((string[])["renderer", "parser", "capabilities"]).Where(body.HasSome)
                .Select(name => $"The Modelfile's {name.ToUpperInvariant()} does not apply here.")],
            Streams = body.Flag("stream", otherwise: true),
            IsDryRun = body.Flag("dry_run"),
        };
    }

    private static TagMessage ReadMessage(JsonElement element, int index)
    {
        var message = JsonFields.Of(element, $"messages[{index}]");
        return new(message.Name("role", "system", "user", "assistant") ?? throw ApiErrors.Missing(message.Path("role")),
            message.Text("content", MaxText) ?? "");
    }

    private static JsonElement[] ValuesOf(JsonElement value) => value.ValueKind == JsonValueKind.Array ? [.. value.EnumerateArray()] : [value];

    private static string? OrNull(string? text) => text is "" ? null : text;
}
