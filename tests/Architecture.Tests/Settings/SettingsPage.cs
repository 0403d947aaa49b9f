using Mesh.Contracts.Settings;
using Mesh.Ensemble;

namespace Architecture.Tests.Settings;

/// <summary>docs/reference/settings.md, made of the settings' own descriptions. The hosts read the names of settings from it.</summary>
internal static class SettingsPage
{
    public const string Ensemble = "Mesh__Ensemble__";

    public static string Path { get; } = System.IO.Path.Combine(Repository.Root, "docs", "reference", "settings.md");

    public static IReadOnlyList<(string Title, string Prefix, string File)> Classes { get; } =
    [
        ("General", "Mesh__", "libs/Mesh.Store/Settings/RegistryOptions.cs"),
        ("Router", "Mesh__Router__", "libs/Mesh.Store/Settings/RouterOptions.cs"),
        ("A company's sign-in", "Mesh__Oidc__", "libs/Mesh.Accounts/SignIn/OidcOptions.cs"),
        ("Inference", "Mesh__Inference__", "libs/Mesh.Inference/InferenceOptions.cs"),
        ("Workers", "Mesh__Worker__", "libs/Mesh.Runner/Experts/WorkerOptions.cs"),
        ("Gateway", "Mesh__Gateway__", "libs/Mesh.Gateway/GatewayOptions.cs"),
        ("Fleets", "Mesh__Fleet__", "libs/Mesh.Governance.Http/Hosting/FleetOptions.cs"),
        ("Audits of untrusted machines", "Mesh__Fieldprint__", "libs/Mesh.Features/Audits/FieldprintOptions.cs"),
        ("Feedback", "Mesh__Learning__", "libs/Mesh.Features/Learning/Settings/LearningOptions.cs"),
        ("Shared model", "Mesh__Learning__Sharing__", "libs/Mesh.Features/Learning/Sharing/SharingOptions.cs"),
        ("Governance", "Mesh__Governance__", "libs/Mesh.Governance.Http/Hosting/GovernanceOptions.cs"),
        ("Governance service", "Mesh__Governance__Service__", "Governance.Workflows/Settings/ServiceOptions.cs"),
        ("Notifications", "Mesh__Notify__", "Governance.Workflows/Settings/NotifyOptions.cs"),
        ("Agent", "Mesh__SelfPrompt__", "SelfPrompt.Agent/Settings/SelfPromptOptions.cs"),
        ("Agent tasks", "Mesh__SelfPrompt__Tasks__", "SelfPrompt.Agent/Tasks/SelfTaskOptions.cs"),
        ("Swarm (experiment)", "Mesh__Swarm__", "labs/Mesh.Swarm/SwarmOptions.cs"),
        ("Oscillators (experiment)", "Mesh__Phases__", "labs/Mesh.Experiments/Phases/PhaseOptions.cs"),
    ];

    /// <summary>Every setting whose name starts with <c>Mesh__</c>, with the prefix of its section.</summary>
    public static IReadOnlyList<(string Prefix, Setting Setting)> All { get; } =
    [
        .. NamedSettings.OfMesh.Select(setting => ("Mesh__", setting)),
        .. Classes.SelectMany(options => OptionClass.Read(options.File, options.Prefix).Select(setting => (options.Prefix, setting))),
        .. EnsembleSetting.All.Select(setting => (Ensemble, OfEnsemble(setting))),
    ];

    /// <summary>These come first, and only there.</summary>
    private static readonly string[] Common =
    [
        "Mesh__Models", "Mesh__Port", "Mesh__Data", "Mesh__ApiKeysFile", "Mesh__GateFile", "Mesh__Inference__MaxContext", "Mesh__Worker__MemoryBudget", "Mesh__Gateway__Address",
        "Mesh__Lan", "Mesh__Governance__Enabled", "Mesh__SelfPrompt__Enabled", "Mesh__Sidecar", "Mesh__Deterministic", "Mesh__Verbose",
    ];

    public static string Write() => $"""
        # Settings

        Set an environment variable (`Mesh__Port=9000`) or pass an argument (`--Mesh:Port=9000`) to AppHost, `mesh serve` or `mesh up`. They pass it to every service.
        `mesh join` reads the variables. Times are written `[days.]hh:mm:ss`. Paths are relative to the current folder.

        Entries read `Name=default`. A default marked † comes from these three. In a service that you start yourself, it is `false`, 0 or empty.

        ## Common settings

        {List("", Common.Select(name => All.Single(row => row.Setting.Name == name).Setting))}

        ## Mixing experts

        A request (in `"mesh"`) or a vote (`mesh propose ensemble`) can override the settings from `K` to `Speculation`, in snake case: `over_selection`, `minimum_deadline_ms`.
        A request can also set `slide_anchor`.

        {Section(Ensemble)}

        {string.Join("\n\n", Classes.Select(options => $"## {options.Title}\n\n{Section(options.Prefix)}"))}

        ## Other environment variables

        {string.Join('\n', NamedSettings.Variables.Select(row => $"- `{row.Names.Replace(" ", "`, `")}`: {row.Text}"))}

        ## Build properties

        Pass `-p:MeshGpu=cuda` to `dotnet build`, or set an environment variable.

        {List("", NamedSettings.OfBuild)}

        ## Old names

        Each of these stops the start. Use the new name, which is in parentheses.

        {string.Join('\n', RenamedSettings.All.GroupBy(renamed => renamed.Section).Select(OldNames))}

        <!-- Generated: MESH_WRITE_DOCS=1 dotnet test tests/Architecture.Tests --filter SettingsPage -->

        """.ReplaceLineEndings("\n");

    private static string OldNames(IGrouping<string, (string Section, string Old, string New)> section) =>
        $"- `{section.Key.Replace(":", "__")}__`: {string.Join(", ", section.Select(renamed => $"`{renamed.Old}` (`{renamed.New}`)"))}";

    private static string Section(string prefix) =>
        $"Prefix: `{prefix}`\n\n" + List(prefix, All.Where(row => row.Prefix == prefix && !Common.Contains(row.Setting.Name)).Select(row => row.Setting));

    private static string List(string prefix, IEnumerable<Setting> settings) => string.Join('\n', settings.Select(s => DefaultOf(s) switch
    {
        "" => $"- `{s.Name[prefix.Length..]}`: {s.Text}",
        ['`', .. var value] => $"- `{s.Name[prefix.Length..]}={value}: {s.Text}",
        var words => $"- `{s.Name[prefix.Length..]}`: {s.Text} Default: {words}.",
    }));

    private static string DefaultOf(Setting setting) => NamedSettings.UnderAppHost.TryGetValue(setting.Name, out var given) ? given + "†" : setting.Default;

    private static Setting OfEnsemble(EnsembleSetting setting)
    {
        var value = setting is { Unit: "ms", Default: double time } ? OptionClass.Short(TimeSpan.FromMilliseconds(time)) : $"{setting.Default}".ToLowerInvariant();
        var range = setting.Kind == SettingKind.Flag || setting.Range is "0 or more" or "above 0" ? ""
            : setting.Kind == SettingKind.Name ? $" `{string.Join("`, `", setting.Choices)}`."
            : $" {char.ToUpperInvariant(setting.Range[0])}{setting.Range[1..]}.";
        return new(Ensemble + setting.Key, value.Length > 0 ? $"`{value}`" : "", setting.Help + range);
    }
}
