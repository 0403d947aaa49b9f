using System.CommandLine;
using System.Text.Json;
using Mesh.Hub.Progress;
using Mesh.Tool.Governance;
using Mesh.Tool.Pulling;

namespace Mesh.Tool.Verbs.Everyday;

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
            if (mesh.IsJson(arguments))
                terminal.Print(list.GetRawText());
            else if (experts.GetArrayLength() > 0)
                Print(experts, terminal.Print);
            else
                terminal.Say($"The mesh has no models. `mesh run` suggests some.");
            return ExitCode.Ok;
        });
        return verb;
    }

    public static void Print(JsonElement experts, Action<string> print)
    {
        List<string[]> rows = [["NAME", "SIZE", "STATE", "SOURCE", ""]];
        foreach (var expert in experts.EnumerateArray())
        {
            var size = Field(Field(expert, "model"), "file_bytes") is { ValueKind: JsonValueKind.Number } number && number.TryGetInt64(out var bytes) ? Sizes.Of(bytes) : "-";
            var images = Field(Field(expert, "model"), "projector").ValueKind == JsonValueKind.Object ? "yes"
                : Text(Field(expert, "model"), "projector_refusal") is null ? "" : "refused";
            // The column shows only where a model has a projector.
            if (images.Length > 0)
                rows[0][^1] = "IMAGES";
            rows.Add([Text(expert, "name") ?? Text(expert, "id") ?? "-", size, Text(expert, "state") ?? "-", Text(expert, "source") ?? "-", images]);
        }
        Columns.Print(rows, print);
        foreach (var waiting in experts.EnumerateArray().Where(expert => Field(expert, "missing_bytes").ValueKind == JsonValueKind.Number))
            print(Plain.Of($"{Text(waiting, "name")} is waiting for memory: {Text(waiting, "reason")}"));
        PrintMembers(experts, print);
    }

    /// <summary>Experts with the same role and reason share a line. A router of an earlier release tells no roles.</summary>
    private static void PrintMembers(JsonElement experts, Action<string> print)
    {
        const int Shown = 8;
        string?[] order = ["leader", "voter", "specialist", "fallback", "none"];
        var groups = experts.EnumerateArray().Select(expert => Field(expert, "in_mesh")).Where(part => Text(part, "role") is not null)
            .GroupBy(part => (Role: Text(part, "role"), Reason: Text(part, "reason")), part => Text(part, "model"))
            .OrderBy(group => Array.IndexOf(order, group.Key.Role)).ToList();
        if (groups.Count == 0)
            return;
        print("");
        print("Who answers for the model mesh:");
        foreach (var group in groups)
        {
            var names = string.Join(", ", group.Take(Shown)) + (group.Count() > Shown ? $" and {group.Count() - Shown} more" : "");
            print(Plain.Of($"  {(group.Key.Role == "none" ? "left out" : group.Key.Role),-10}  {names}: {group.Key.Reason}"));
        }
    }

    private static JsonElement Field(JsonElement json, string name) => json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out var value) ? value : default;

    private static string? Text(JsonElement json, string name) => Field(json, name) is { ValueKind: JsonValueKind.String } text ? text.GetString() : null;
}
