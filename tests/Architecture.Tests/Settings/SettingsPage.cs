using System.Text;
using Mesh.Ensemble;

namespace Architecture.Tests.Settings;

/// <summary>docs/settings.md, made of the settings' own descriptions: those of the token loop, and the option classes of each process.</summary>
internal static class SettingsPage
{
    public static string Path { get; } = System.IO.Path.Combine(Repository.Root, "docs", "settings.md");

    private static readonly (string Title, string File, string Section)[] Classes =
    [
        ("Experts of the mesh", "Router.Api/Settings/RegistryOptions.cs", "Mesh"),
        ("Router", "Router.Api/Settings/RouterOptions.cs", "Mesh:Router"),
        ("Audits", "Router.Api/Features/Audits/FieldprintOptions.cs", "Mesh:Fieldprint"),
        ("Learning from feedback", "Router.Api/Features/Learning/Settings/LearningOptions.cs", "Mesh:Learning"),
        ("The swarm, in the router", "labs/Mesh.Swarm/SwarmOptions.cs", "Mesh:Swarm"),
        ("Learning together", "Router.Api/Features/Learning/Sharing/SharingOptions.cs", "Mesh:Learning:Sharing"),
        ("Workers", "Expert.Worker/Experts/WorkerOptions.cs", "Mesh:Worker"),
        ("Workers as gateways, where machines join", "Expert.Worker/Gateway/GatewayOptions.cs", "Mesh:Gateway"),
        ("Models in a worker", "libs/Mesh.Inference/InferenceOptions.cs", "Mesh:Inference"),
        ("Phases of a worker's experts", "labs/Mesh.Experiments/Phases/PhaseOptions.cs", "Mesh:Phases"),
        ("Governance, in every process", "libs/Mesh.Governance.Http/Hosting/GovernanceOptions.cs", "Mesh:Governance"),
        ("Governance service", "Governance.Workflows/Settings/ServiceOptions.cs", "Mesh:Governance:Service"),
        ("Agent", "SelfPrompt.Agent/Settings/SelfPromptOptions.cs", "Mesh:SelfPrompt"),
    ];

    public static string Write()
    {
        var page = new StringBuilder("""
            # Settings

            A setting is an environment variable (`Mesh__Router__MinP=0`) or an argument (`--Mesh:Router:MinP=0`) of AppHost, which hands it to every process. A
            process that you start yourself reads them too. Under AppHost governance and the agent are on unless a setting says `false`. A wrong value ends the start with a message that names it. Times are written `00:01:30`; a path means
            the folder where the command is typed. `dotnet run --project AppHost -- --help` lists those that most people need: ports, models, the data folder.

            This page is written from the code: `MESH_WRITE_DOCS=1 dotnet test tests/Architecture.Tests --filter SettingsPage`.

            ## Token loop

            Who may change it: *people* by a vote (`mesh propose ensemble`), a *request* for itself (the field in `"mesh": {...}`), and the *router* by its
            configuration, `Mesh__Ensemble__` and the name. In requests and votes times count in milliseconds.

            | router | request, vote | default | range | who | |
            | --- | --- | --- | --- | --- | --- |

            """.ReplaceLineEndings("\n"));
        foreach (var setting in EnsembleSetting.All)
            page.Append($"| `{setting.Key}` | {(setting.Scope == SettingScope.Router ? "" : $"`{setting.Name}`")} | {Shown(setting)} | {setting.Range} | {Who(setting.Scope)} | {setting.Help} |\n");
        foreach (var (title, file, section) in Classes)
        {
            page.Append($"\n## {title}\n\n| `{section.Replace(":", "__")}__` | default | |\n| --- | --- | --- |\n");
            foreach (var option in OptionClass.Read(file))
                page.Append($"| `{option.Name}` | {option.Default} | {option.Text} |\n");
        }
        return page.ToString();
    }

    private static string Shown(EnsembleSetting setting) => setting.Default is null ? "" : $"{setting.Default}{(setting.Unit is { } unit ? " " + unit : "")}".ToLowerInvariant();

    private static string Who(SettingScope scope) => scope switch
    {
        SettingScope.Governed => "people, request, router",
        SettingScope.Request => "request, router",
        _ => "router",
    };
}
