using System.CommandLine;
using System.Text.Json;
using Mesh.Hub.Progress;
using Mesh.Tool.Client;
using Mesh.Tool.Pulling;

namespace Mesh.Tool.Models;

/// <summary><c>mesh list</c>. It reads the JSON by hand, because preparing a serializer takes longer than all the rest.</summary>
internal static class ListVerb
{
    public const string Name = "list", Alias = "ls";

    public static Command Create(Terminal terminal)
    {
        var verb = new Verb(Name, "List the models of the running mesh.", "mesh list") { Aliases = { Alias } };
        var mesh = new MeshOptions(verb, terminal);
        verb.Does(terminal, async (arguments, cancellationToken) =>
        {
            using var models = await new MeshAccess(mesh, arguments, terminal).OpenAsync(cancellationToken);
            var list = await models.ListAsync("", cancellationToken);
            if (Field(list, "experts") is not { ValueKind: JsonValueKind.Array } experts)
                throw models.Router.Foreign("It lists no experts.");
            if (models.Router.IsAlone && !mesh.IsJson(arguments))
                terminal.Say($"{Problem.Alone}");
            if (mesh.IsJson(arguments))
                terminal.Print(list.GetRawText());
            else if (experts.GetArrayLength() > 0)
                Print(list, terminal.Print);
            else
                terminal.Say($"The mesh has no models. `mesh run` suggests some.");
            return ExitCode.Ok;
        });
        return verb;
    }

    /// <param name="list">The answer of <c>GET /mesh/experts</c>.</param>
    public static (string Name, string From, string? Expert)[] CreatedIn(JsonElement list) =>
        Field(list, "created") is { ValueKind: JsonValueKind.Array } all
            ? [.. all.EnumerateArray().Select(one => (Text(one, "name") ?? "-", Text(one, "from") ?? "-", Text(one, "expert")))]
            : [];

    public static void Print(JsonElement list, Action<string> print)
    {
        var experts = list.GetProperty("experts");
        List<string[]> rows = [["NAME", "SIZE", "STATE", "SOURCE", "", ""]];
        foreach (var expert in experts.EnumerateArray())
        {
            if (Field(expert, "unlisted").ValueKind == JsonValueKind.True)
                continue;
            var size = Field(Field(expert, "model"), "file_bytes") is { ValueKind: JsonValueKind.Number } number && number.TryGetInt64(out var bytes) ? Sizes.Of(bytes) : "-";
            var images = Field(Field(expert, "model"), "projector").ValueKind == JsonValueKind.Object ? "yes"
                : Text(Field(expert, "model"), "projector_refusal") is null ? "" : "refused";
            // The column shows only where a model has a projector.
            if (images.Length > 0)
                rows[0][^2] = "IMAGES";
            var role = RoleOf(Field(expert, "in_mesh"));
            if (role.Length > 0)
                rows[0][^1] = "IN MESH";
            rows.Add([Text(expert, "name") ?? Text(expert, "id") ?? "-", size, Text(expert, "state") ?? "-", Text(expert, "source") ?? "-", images, role]);
        }
        foreach (var (name, from, id) in CreatedIn(list))
            if (rows.Find(row => row[0] == name) is { } own)
                own[3] = $"made from {from}";
            else
                rows.Add([name, "-", id is null ? "missing" : Text(experts.EnumerateArray().FirstOrDefault(one => Text(one, "id") == id), "state")
                    ?? "unloaded", $"made from {from}", "", ""]);
        Columns.Print(rows, print);
        foreach (var tuned in experts.EnumerateArray().Where(expert => Text(expert, "voted") is not null))
            print(Plain.Of($"Voted for {Text(tuned, "name")}: {Text(tuned, "voted")}."));
        foreach (var lost in experts.EnumerateArray().Where(expert => Text(expert, "answered_by") is not null))
            print(Plain.Of($"{Text(lost, "name")} lacks its file at the home, so {Text(lost, "answered_by")} answers for it."));
        foreach (var waiting in experts.EnumerateArray().Where(expert => Field(expert, "missing_bytes").ValueKind == JsonValueKind.Number))
            print(Plain.Of($"{Text(waiting, "name")} is waiting for memory: {Text(waiting, "reason")}"));
    }

    /// <summary>Empty for a server.</summary>
    private static string RoleOf(JsonElement report) => Text(report, "role") switch
    {
        null => "",
        ("leader" or "voter") and var role => role,
        var role => $"{(role == "none" ? "no" : role)}: {Text(report, "reason")}",
    };

    private static JsonElement Field(JsonElement json, string name) => json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out var value) ? value : default;

    private static string? Text(JsonElement json, string name) => Field(json, name) is { ValueKind: JsonValueKind.String } text ? text.GetString() : null;
}
