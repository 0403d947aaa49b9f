using Mesh.Hub;
using Mesh.Platform.Catalog;

namespace Mesh.Hosting.Starting;

/// <summary>
/// Models that <c>Mesh__Models</c> names (<c>hf:...</c>, <c>preset:...</c>, addresses). The workers download them; here each gets the name that says its file,
/// by which experts are called.
/// </summary>
internal static class NamedModels
{
    /// <param name="models">Entries, separated by ';'. Paths stay as they are.</param>
    /// <param name="variable">Of the environment.</param>
    /// <param name="keepsNames">Only presets are replaced. Clients that were told a name such as <c>hf:OWNER/REPO:Q8_0</c> can then ask for it.</param>
    /// <exception cref="StartException">There is no such model, or nobody can say; the message says what to do.</exception>
    public static async Task<string> ToFilesAsync(
        string models, Func<string, string?> variable, TextWriter screen, bool isTerminal, bool keepsNames = false)
    {
        var entries = models.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (!Array.Exists(entries, IsNamed))
            return models;
        try
        {
            using var fetch = new ModelFetch(HubSettings.From(variable), screen, isTerminal, TimeProvider.System);
            var named = new List<string>();
            foreach (var entry in entries)
                if (IsNamed(entry))
                    named.AddRange((await fetch.NameFilesAsync(entry)).Select(n => n.Entry));
                else
                    named.Add(entry);
            return string.Join(';', named);
        }
        catch (Exception fault) when (fault is HubException or IOException or UnauthorizedAccessException)
        {
            throw new StartException($"Mesh__Models: {fault.Message}");
        }

        bool IsNamed(string entry) =>
            keepsNames ? ModelName.IsOfPreset(entry) : ModelName.Is(entry) || HubAddress.Is(entry, variable(HubAddress.EndpointVariable));
    }
}
