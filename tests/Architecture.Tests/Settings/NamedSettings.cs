namespace Architecture.Tests.Settings;

/// <summary>Settings that belong to no option class: the product reads each by its name.</summary>
internal static class NamedSettings
{
    public static IReadOnlyList<Setting> OfMesh { get; } =
    [
        new("Mesh__Port", "`8080`", "The router's port on 127.0.0.1, or the door's on a joined machine."),
        new("Mesh__Data", "", "Data folder. Default: `.mesh` in the clone, or `~/.mesh` when installed."),
        new("Mesh__ApiKeysFile", "", "Require an API key from this file."),
        new("Mesh__GateFile", "", "Trained gate. Default: that of the bundled models or the preset. Empty: none."),
        new("Mesh__Gpu", "`auto`", "`off`, or one [backend](../guides/models.md#gpus): `cuda`, `cuda12`, `cuda13`, `vulkan` or `metal`. "
            + "A worker is [not ready without it](models.md#a-worker-without-its-gpu)."),
        new("Mesh__Lan", "", "`true` lets machines on this network [pair](../guides/machines.md#pair-a-machine), like `--lan`. "
            + "Default: as last time if machines are paired, else as the console's switch was left, at first off."),
        new("Mesh__Verbose", "`false`", "Print all logs, like `--verbose`. AppHost and `mesh serve` only."),
        new("Mesh__Deterministic", "`false`", "The same request always gets the same tokens. Slower. AppHost and `mesh serve` only."),
        new("Mesh__AllowReplaced", "`false`", "Start a home whose mesh was restored elsewhere. AppHost and `mesh serve` only."),
        new("Mesh__Sidecar", "", "`embedded` or `daprd`. Default: `daprd` if it is found and starts. AppHost only."),
        new("Mesh__Host", "", "Address or name at which `mesh serve` also serves other devices, like `--host`."),
        new("Mesh__HostApiKey", "", "An API key for that address, with the role `user`, in place of the sign-in link. "
            + "22 to 512 random characters. Never logged."),
        new("Mesh__CertificateFile", "", "PEM or PFX certificate for that address, like `--cert`."),
        new("Mesh__CertificateKeyFile", "", "Its PEM key, like `--cert-key`."),
        new("Mesh__CertificatePassword", "", "Password of the PFX file or the key."),
        new("Mesh__GrpcPort", "", "The router's gRPC port. AppHost picks a free one."),
        new("Mesh__ModelRoots", "", "Folders that workers may load from. Default: those of `Models`, `models` in the data folder, and files named to `mesh run` or `mesh pull`."),
        new("Mesh__KeepModelNames", "`false`", "`true`: a download in `Mesh__Models` answers to the name that it has there, "
            + "such as `hf:OWNER/REPO:Q8_0`. AppHost and `mesh serve` only."),
        new("Mesh__Instance", "", "This node's name. AppHost sets it."),
        new("Mesh__Database", "", "PostgreSQL that several routers share: `Host=HOST;Username=USER;Password=PASSWORD;Database=NAME`. Never logged."),
        new("Mesh__Tools", "", "The section of [MCP servers and search](../guides/mcp.md#in-a-cluster). Only the router gets it."),
        new("Mesh__Tools__Servers", "", "For each HTTP server: `NAME__Url`, `NAME__Headers__HEADER` (never logged), "
            + "and `NAME__Allow__0` for a tool that needs no approval."),
        new("Mesh__Tools__Search", "", "The address of SearXNG, or `SERVER/TOOL`."),
        new("Mesh__StreamAddress", "`127.0.0.1`", "Address on which a worker listens for routers."),
        new("Mesh__StreamPort", "`0`", "Its port. 0: a free one."),
        new("Mesh__StreamHost", "", "Host name that routers connect to. Default: that address, or the machine's name for `0.0.0.0`."),
        new("Mesh__Apps", "", "`Apps__governance=URL`, `Apps__selfprompt=URL`, `Apps__router=URL`: call that service directly, without Dapr."),
        new("Mesh__AppsToken", "", "Token for those calls. Default: `APP_API_TOKEN`."),
    ];

    /// <summary>Names are separated by spaces.</summary>
    public static IReadOnlyList<(string Names, string Text)> Variables { get; } =
    [
        ("MESH_URL MESH_API_KEY MESH_KEYS", "For `mesh`: router address, API key, folder of members' keys."),
        ("MESH_PASSPHRASE", "For `mesh backup` and `mesh restore`."),
        ("MESH_LAN_INTERFACE", "The only network interface on which a mesh is announced or looked for."),
        ("MESH_KEY_*", "[Keys of other servers](servers.md#keys)."),
        ("HF_TOKEN HUGGING_FACE_HUB_TOKEN HF_TOKEN_PATH", "Hugging Face token, or its file."),
        ("HF_HUB_CACHE HUGGINGFACE_HUB_CACHE HF_HOME XDG_CACHE_HOME", "Download cache. Default: `~/.cache/huggingface/hub`."),
        ("HF_ENDPOINT HF_HUB_OFFLINE", "Another hub; `1` forbids downloads."),
        ("OLLAMA_MODELS", "The folder that `ollama:` reads."),
        ("HTTP_PROXY HTTPS_PROXY ALL_PROXY NO_PROXY", "Proxy, never used between the mesh's services."),
        ("DOTNET_ROOT DOTNET_ROLL_FORWARD LD_LIBRARY_PATH", "Passed on to the process that reads documents, so that .NET starts there."),
        ("MESH_LLAMA_DIR", "Your own llama.cpp libraries, for building and running."),
        ("MESH_LLAMA_CPU OMP_WAIT_POLICY", "llama.cpp's CPU variant, such as `haswell`; how its threads wait (`passive`)."),
        ("CUDA_VISIBLE_DEVICES GGML_VK_VISIBLE_DEVICES GGML_NO_BACKTRACE", "As in llama.cpp."),
        ("CUDA_PATH CONDA_PREFIX VIRTUAL_ENV", "Searched for cudart and cuBLAS."),
        ("npm_config_registry NPM_CONFIG_REGISTRY", "Where llama.cpp is downloaded from. Default: as for npm."),
        ("MESH_SERVICE", "`1`: save sign-in links instead of printing them."),
        ("JOURNAL_STREAM", "Set by systemd. `mesh serve` keeps its link out of that journal."),
        ("BROWSER", "The browser that `mesh open` starts."),
        ("DISPLAY WAYLAND_DISPLAY WSL_DISTRO_NAME SSH_CONNECTION", "They tell `mesh open` whether there is a desktop."),
        ("CLAUDE_PROJECT_DIR CLAUDE_PLUGIN_ROOT", "In a file that `mesh mcp import` reads, they stand for [its folders](mcp.md#import)."),
        ("MESH_LAUNCH_KEY ANTHROPIC_* CLAUDE_CODE_* CLAUDE_STREAM_IDLE_TIMEOUT_MS API_TIMEOUT_MS OPENCODE_*", "`mesh launch` sets or clears some of these for its tool."),
        ("MESH_RUNNER_*", "Set by `mesh serve` for its child."),
        ("DAPRD", "Where `daprd` is, before `PATH` and `~/.dapr/bin`."),
        ("DAPR_HTTP_ENDPOINT DAPR_HTTP_PORT DAPR_GRPC_ENDPOINT DAPR_GRPC_PORT DAPR_API_TOKEN APP_API_TOKEN NAMESPACE", "As in Dapr."),
        ("OTEL_*", "As in OpenTelemetry."),
        ("ASPNETCORE_URLS AllowedHosts ASPIRE_*", "As in ASP.NET Core and Aspire. Under AppHost, the URLs are the dashboard's."),
        ("NO_COLOR TERM", "`NO_COLOR=1`: no colours. `TERM=dumb`: no redrawn progress lines."),
        ("MESH_PORT MESH_MODELS MESH_EXPERTS MESH_GATE MESH_GATEWAY MESH_GATEWAY_PORT", "For [Docker Compose](../guides/compose.md), and some for [Azure](../guides/azure.md)."),
        ("MESH_NOTIFY_*", "For Docker Compose: the settings of [notifications](governance.md#notifications)."),
    ];

    public static IReadOnlyList<Setting> OfBuild { get; } =
    [
        new("MeshGpu", "`auto`", "The default of `Mesh__Gpu`. `cuda`, `cuda12` and `vulkan` also bundle their libraries."),
        new("MeshNatives", "", "Source of llama.cpp: `npm` or `nuget`. Default: npm, if the download works."),
        new("MeshNativePlatform", "", "Platform of llama.cpp, such as `linux-arm64`."),
        new("MeshConsole", "", "`npm` requires the console's Markdown libraries. `plain` omits them."),
        new("PackagePlatform", "", "Platform to pack the tool for, such as `win-x64`, or `all`. Default: this machine's."),
        new("MeshReadyToRun", "", "`false` skips ahead-of-time compilation."),
    ];

    /// <summary>What AppHost gives a setting that the user leaves out, where the option class has another default.</summary>
    public static IReadOnlyDictionary<string, string> UnderAppHost { get; } = new Dictionary<string, string>
    {
        ["Mesh__Models"] = "bundled models",
        ["Mesh__OwnWorkers"] = "`true`",
        ["Mesh__Governance__Enabled"] = "`true`",
        ["Mesh__Governance__Development"] = "`true`",
        ["Mesh__Governance__Service__Probes"] = "`40`",
        ["Mesh__SelfPrompt__Enabled"] = "`true`",
        ["Mesh__Inference__CoresFile"] = "`DATA/cores`",
    };
}
