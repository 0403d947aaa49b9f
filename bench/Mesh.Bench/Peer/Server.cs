using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text.Json;
using Mesh.Bench.Running;

namespace Mesh.Bench.Peer;

/// <summary>An OpenAI-compatible server as a user starts it, with all the processes that it brings. It must be alone on the machine.</summary>
internal sealed class Server : IAsyncDisposable
{
    /// <summary>After the first answer, until governance and the agent have started.</summary>
    public static readonly TimeSpan Settling = TimeSpan.FromSeconds(25);

    private const string Mark = "MESH_BENCH_RUN";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(15), PollInterval = TimeSpan.FromMilliseconds(25);

    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("mesh-bench-");
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly HttpClient _client;
    private readonly Func<Process> _start;
    private Process _process;

    /// <param name="command">Of the port to listen on.</param>
    /// <param name="models">For the mesh's <c>Mesh__Models</c>.</param>
    /// <exception cref="BenchException">There is no such program.</exception>
    public Server(Func<int, string[]> command, string models, Action<string>? onLine = null)
    {
        var port = FreePort();
        _client = new() { BaseAddress = new($"http://127.0.0.1:{port}"), Timeout = Limit };
        _start = () =>
        {
            var process = Start(command(port), new()
            {
                [Mark] = _data.FullName,
                ["Mesh__Data"] = Data,
                ["Mesh__Port"] = $"{port}",
                ["Mesh__Models"] = models,
                ["Mesh__Sidecar"] = "embedded",
            });
            process.OutputDataReceived += (_, line) => onLine?.Invoke(line.Data ?? "");
            process.ErrorDataReceived += (_, line) => onLine?.Invoke(line.Data ?? "");
            process.BeginOutputReadLine();
            process.BeginErrorReadLine();
            return process;
        };
        _process = _start();
    }

    public HttpClient Client => _client;

    /// <summary>The mesh's data folder.</summary>
    public string Data => Path.Combine(_data.FullName, "mesh");

    /// <summary>The command in MESH, else what <see cref="BuildAsync"/> builds. The Debug build is optimized and compiled ahead of time too.</summary>
    public static string[] MeshCommand => OtherMesh ?? [Path.Combine(Models.Root, "tools", "mesh", "bin", "Debug", "net11.0", "mesh")];

    private static string[]? OtherMesh =>
        Environment.GetEnvironmentVariable("MESH")?.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [_, ..] words ? words : null;

    public static string[] Mesh(int port) => [.. MeshCommand, "serve"];

    /// <summary>Builds the mesh, unless MESH names another. The compiler's server would stay and take memory, so there is none.</summary>
    /// <exception cref="BenchException">It does not build.</exception>
    public static async Task BuildAsync()
    {
        const string Project = "tools/mesh";
        if (OtherMesh is not null)
            return;
        Progress.Say($"building {Project}");
        using var build = Start(["dotnet", "build", Project, "-v", "q", "--disable-build-servers"], []);
        var output = await build.StandardOutput.ReadToEndAsync();
        await build.WaitForExitAsync();
        if (build.ExitCode != 0)
            throw new BenchException($"{Project} does not build: {output}");
    }

    /// <summary>How many of the mesh's experts are ready.</summary>
    public async Task<int> ReadyExpertsAsync() => (await _client.GetFromJsonAsync<JsonElement>("/mesh/status")).GetProperty("experts_ready").GetInt32();

    /// <summary>What each of the mesh's experts takes when it is loaded.</summary>
    public async Task<long[]> MemoryBytesAsync() =>
        [.. (await _client.GetFromJsonAsync<JsonElement>("/mesh/experts")).GetProperty("experts").EnumerateArray()
            .Select(e => e.GetProperty("model").GetProperty("memory_bytes").GetInt64())];

    /// <summary>Seconds from its start to its first token.</summary>
    /// <param name="ask">The request; by default a greeting.</param>
    /// <exception cref="BenchException">It ends, or does not answer.</exception>
    public async Task<double> FirstAnswerAsync(Func<Task>? ask = null)
    {
        while (true)
        {
            try
            {
                await (ask?.Invoke() ?? AskAsync("Hi", 1));
                return _clock.Elapsed.TotalSeconds;
            }
            catch (HttpRequestException fault)
            {
                if (_process.HasExited || _clock.Elapsed > Limit)
                    throw new BenchException($"'{_process.StartInfo.FileName} {string.Join(' ', _process.StartInfo.ArgumentList)}' does not answer: {fault.Message} Try it by hand.");
                await Task.Delay(PollInterval);
            }
        }
    }

    /// <summary>Stops it with SIGTERM, and starts it again on the same data.</summary>
    public async Task RestartAsync()
    {
        using var signal = Start(["sh", "-c", $"kill {_process.Id}"], []);
        await _process.WaitForExitAsync().WaitAsync(Limit);
        using var ended = _process;
        _clock.Restart();
        _process = _start();
    }

    /// <summary>Seconds for a greedy answer of exactly so many tokens, its prompt included.</summary>
    /// <param name="drafts">False turns the mesh's speculation off.</param>
    /// <param name="keepAlive">Seconds; negative is for ever.</param>
    public async Task<double> AskAsync(string text, int tokens, string? system = null, bool drafts = true, string? model = null, int? keepAlive = null) =>
        (await AskAsync<string>(system is null ? [("user", text)] : [("system", system), ("user", text)], tokens, drafts, model, keepAlive)).Seconds;

    /// <summary>The same for a conversation, with the tokens of its prompt that were not cached.</summary>
    /// <param name="samples">Draws among the best 40 tokens at temperature 1, and asks for no reasoning.</param>
    public async Task<(double Seconds, int Computed)> AskAsync<TContent>(
        IReadOnlyList<(string Role, TContent Content)> conversation, int tokens, bool drafts = true, string? model = null, int? keepAlive = null,
        bool samples = false)
    {
        var messages = conversation.Select(message => new { role = message.Role, content = message.Content });
        var request = new Dictionary<string, object> { ["temperature"] = 0, ["max_tokens"] = tokens, ["ignore_eos"] = true, ["messages"] = messages };
        if (samples)
        {
            (request["temperature"], request["top_k"], request["top_p"], request["min_p"]) = (1, 40, 1, 0);
            request["chat_template_kwargs"] = new { enable_thinking = false };
        }
        if (model is not null)
            request["model"] = model;
        if (keepAlive is not null)
            request["keep_alive"] = keepAlive;
        if (!drafts)
            request["mesh"] = new { speculation = 0 };
        var clock = Stopwatch.StartNew();
        using var response = await _client.PostAsJsonAsync("/v1/chat/completions", request);
        var answer = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
        var (seconds, usage) = (clock.Elapsed.TotalSeconds, answer.GetProperty("usage"));
        var made = usage.GetProperty("completion_tokens").GetInt32();
        var cached = usage.TryGetProperty("prompt_tokens_details", out var details) ? details.GetProperty("cached_tokens").GetInt32() : 0;
        return made == tokens
            ? (seconds, usage.GetProperty("prompt_tokens").GetInt32() - cached)
            : throw new BenchException($"{_client.BaseAddress} made {made} tokens instead of {tokens}.");
    }

    /// <summary>Megabytes and processor seconds of all its processes. Only Linux tells; elsewhere they are NaN.</summary>
    /// <param name="memory">The line of smaps_rollup. The default leaves out mapped files.</param>
    public (double Megabytes, double Seconds) Use(string memory = "Pss_Anon")
    {
        var (megabytes, seconds) = OperatingSystem.IsLinux() ? (0.0, 0.0) : (double.NaN, double.NaN);
        foreach (var pid in Processes())
            try
            {
                using var process = Process.GetProcessById(pid);
                var line = File.ReadLines($"/proc/{pid}/smaps_rollup").First(l => l.StartsWith($"{memory}:", StringComparison.Ordinal));
                megabytes += double.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1], CultureInfo.InvariantCulture) / 1024;
                seconds += process.TotalProcessorTime.TotalSeconds;
            }
            catch (Exception fault) when (fault is IOException or ArgumentException or InvalidOperationException)
            {
                // It ended meanwhile.
            }
        return (megabytes, seconds);
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync();
        _process.Dispose();
        // What a host started ends a moment after it.
        for (var clock = Stopwatch.StartNew(); Processes().Any() && clock.Elapsed < TimeSpan.FromMinutes(1);)
            await Task.Delay(PollInterval);
        _data.Delete(recursive: true);
    }

    /// <exception cref="BenchException">There is no such program.</exception>
    public static Process Start(string[] command, Dictionary<string, string> variables, bool hasInput = false)
    {
        var start = new ProcessStartInfo(command[0], command[1..]) { WorkingDirectory = Models.Root, RedirectStandardError = true, RedirectStandardOutput = true };
        start.RedirectStandardInput = hasInput;
        foreach (var (name, value) in variables)
            start.Environment[name] = value;
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception fault)
        {
            throw new BenchException(
                $"'{command[0]}' cannot be started: {fault.Message} For llama-server, install llama.cpp or set {PeerServer.Variable} to the command that starts it.");
        }
    }

    private IEnumerable<int> Processes() => !OperatingSystem.IsLinux() ? [] : Directory.EnumerateDirectories("/proc")
        .Select(folder => int.TryParse(Path.GetFileName(folder), out var pid) ? pid : 0).Where(pid => pid > 0 && IsMarked(pid));

    private bool IsMarked(int pid)
    {
        try
        {
            return File.ReadAllText($"/proc/{pid}/environ").Contains($"{Mark}={_data.FullName}", StringComparison.Ordinal);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }
}
