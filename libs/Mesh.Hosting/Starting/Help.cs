using Mesh.Platform.Paths;

namespace Mesh.Hosting.Starting;

/// <summary>What <c>--help</c> prints for each host.</summary>
public static class Help
{
    private const string Words = "[models] [settings] [--verbose]";

    private static readonly string Keys = Installation.Folder is null ? "dotnet run --project Router.Api -- keys" : "mesh api-keys";

    public static string OfAppHost => Text(
        "Starts the mesh on this machine: the router, two workers, governance, the self-improvement agent and Dapr sidecars.",
        Installation.Folder is null ? $"dotnet run --project AppHost [-- {Words}]" : $"mesh up {Words}",
        "",
        """

          Mesh__Sidecar         embedded or daprd. Default: daprd if it is found (DAPRD, PATH, ~/.dapr/bin) and starts.
          ASPNETCORE_URLS       Loopback address of the dashboard, which has all logs. Default: a free port, printed with its login token.
        """);

    public static string OfServe => Text(
        "Runs the mesh on this machine in two processes: one for the models, and one for the router, governance and the self-improvement agent.", $"mesh serve {Words}",
        """

          --host ADDRESS    Also serve chat and APIs there, with API keys, and print a sign-in link. 0.0.0.0: all IPv4 addresses.
          --cert FILE       Use HTTPS there, with this PEM or PFX certificate.
          --cert-key FILE   Its PEM key. Default: in that file, or the .key file beside it.
        """, "");

    private static string Text(string purpose, string command, string options, string own) => $"""
        {purpose}

          {command}

        Options:
          --models X   Run these models, as Mesh__Models does. Also --model, -m, or X alone: model.gguf, hf:OWNER/REPO, qwen3.5:4b.
          --lan        Let machines on this network find the mesh and ask to join (mesh join, mesh pair).
          --port N     Port of the router. Default: 8080.{options}
          --verbose    Show the logs of all services.
          -h, --help   Show this help.

        Settings are environment variables (Mesh__Port=9000) or arguments (--Mesh:Port=9000):
          Mesh__Port            Port of the router on 127.0.0.1. Default: 8080.
          Mesh__GrpcPort        Port of the router's gRPC service. Default: a free port.
          Mesh__Models          GGUF files, folders, catalogue files or models to download, separated by ';':
                                hf:OWNER/REPO[:QUANT], preset:smollm2, preset:qwen2.5. Default: the bundled models.
                                ollama: and lmstudio: use those programs' models in place; ollama:NAME picks one, ollama:/PATH names the folder.
                                server:URL uses the models of a running Ollama, llama-server, vLLM or LM Studio.
          Mesh__GateFile        A trained gate (mesh train gate). Default: that of the bundled models or of preset:smollm2.
          Mesh__Data            The data folder. Default: {Installation.Data ?? ".mesh"}
          Mesh__Transport       How tokens travel between router and workers: direct or actor. Default: direct.
          Mesh__Deterministic   true: a request gets the same tokens under any load, but more slowly. Default: false.
          Mesh__Verbose         true: the same as --verbose.
          Mesh__Lan             true: the same as --lan. Default: as last time if machines are paired, else as the console's switch.
          Mesh__ApiKeysFile     Lock the mesh with the API keys in this file. To add one: {Keys} add NAME
          Mesh__Gateway__Address          Address at which other machines can join (mesh invite). Default: none.
          Mesh__Gateway__Port             First of the two ports at that address. Default: 8443.
          Mesh__Governance__Enabled       false: run without governance. Default: true.
          Mesh__Governance__OnLeaseLost   What routers do without a quorum: readonly or halt. Default: readonly.
          Mesh__SelfPrompt__Enabled       false: run without the self-improvement agent. Default: true with governance.
          Mesh__SelfPrompt__Interval      Time between the agent's runs, as 01:00:00. 00:00:00: only on `mesh selfprompt run`.
                                          Default: 00:00:00 under `mesh serve`, else one hour.
          Mesh__SelfPrompt__Endpoint, __Model, __ApiKey
                                An OpenAI-compatible model that writes the agent's proposals. Default: the mesh itself.
          Mesh__Ensemble__K, __Gate (learned, evidence, uniform), __Mix (arithmetic, geometric), __OverSelection, __Speculation
                                How experts are chosen and mixed.{own}

        Ctrl+C, `mesh down`, SIGTERM or closing the terminal shuts the mesh down cleanly. A second Ctrl+C stops it at once.
        """;
}
