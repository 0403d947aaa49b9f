using System.Text;
using System.Text.Json.Nodes;

namespace Mesh.Door;

/// <summary>Makes one list of the home's models and a machine's own, in the form of each API.</summary>
internal static class ModelLists
{
    private const int MaxBytes = 64 << 20;

    private static readonly string[] Paths = ["/v1/models", "/models", "/api/tags", "/api/ps", "/mesh/experts"], Lists = ["data", "models", "experts"];

    public static bool IsAskedBy(HttpRequest request) => HttpMethods.IsGet(request.Method)
        && Paths.Contains(request.Path.Value?.TrimEnd('/'), StringComparer.OrdinalIgnoreCase);

    /// <summary>An entry that is only here takes the place of the home's with the same name.</summary>
    /// <param name="rests">The home then leaves out models that this machine still runs for its owner.</param>
    public static async Task MergeAsync(
        HttpResponseMessage home, HttpResponseMessage local, Func<string, bool> isOnlyHere, bool rests, CancellationToken cancellationToken)
    {
        var (all, own) = (await ReadAsync(home, cancellationToken), await ReadAsync(local, cancellationToken));
        foreach (var name in Lists)
        {
            if (all[name] is not JsonArray list || own[name] is not JsonArray more)
                continue;
            var before = list.Count;
            foreach (var entry in more.Where(entry => isOnlyHere(NameOf(entry)) || (rests && list.All(other => NameOf(other) != NameOf(entry)))))
            {
                list.RemoveAll(other => NameOf(other) == NameOf(entry));
                list.Add(entry!.DeepClone());
                // It has no part in the home's default model.
                list[^1]!.AsObject().Remove("in_mesh");
            }
            if (all["total"] is { } total)
                all["total"] = (int)total + list.Count - before;
        }
        using var old = home.Content;
        home.Content = new StringContent(all.ToJsonString(), Encoding.UTF8, "application/json");
    }

    private static string NameOf(JsonNode? entry) => (string?)(entry?["name"] ?? entry?["id"]) ?? "";

    private static async Task<JsonObject> ReadAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        await response.Content.LoadIntoBufferAsync(MaxBytes, cancellationToken);
        return await response.Content.ReadFromJsonAsync<JsonObject>(cancellationToken) ?? [];
    }
}
