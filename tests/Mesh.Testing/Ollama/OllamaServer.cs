using Mesh.Testing.Npm;
using Mesh.Testing.Sidecars;
using Xunit;

namespace Mesh.Testing.Ollama;

/// <summary>The real Ollama, offline and with a folder of its own. It is the reference for Ollama's API and folder.</summary>
public sealed class OllamaServer : IAsyncDisposable
{
    private static readonly string? Program = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
        .Select(folder => Path.Combine(folder, OperatingSystem.IsWindows() ? "ollama.exe" : "ollama")).FirstOrDefault(File.Exists);

    private readonly TemporaryFolder _home = new();
    private readonly (string Name, string Value)[] _environment;
    private readonly ChildProcess _process;

    private OllamaServer()
    {
        var host = $"127.0.0.1:{Ports.Free(1)[0]}";
        _environment = [("OLLAMA_HOST", host), ("OLLAMA_MODELS", Models), ("OLLAMA_NO_CLOUD", "1"), ("HOME", _home.Path), ("USERPROFILE", _home.Path)];
        _process = new(Program!, ["serve"], _home.Path, _environment.Select(one => KeyValuePair.Create(one.Name, one.Value)), comesBack: false);
        Client = new() { BaseAddress = new($"http://{host}"), Timeout = TimeSpan.FromMinutes(3) };
    }

    public static bool IsInstalled => Program is not null;

    public HttpClient Client { get; }

    /// <summary>Its folder of models.</summary>
    public string Models => Path.Combine(_home.Path, "models");

    public static void SkipUnlessInstalled() => Skip.IfNot(IsInstalled, "ollama is not on PATH. .ci/install puts it into artifacts/programs/bin.");

    public static async Task<OllamaServer> StartAsync()
    {
        var server = new OllamaServer();
        try
        {
            await Eventually.AnswersAsync(server.AnswersAsync, "Ollama answers");
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Runs <c>ollama create</c>.</summary>
    public Task CreateAsync(string name, string modelfile) => RunAsync("create", name, "-f", _home.Write("Modelfile", modelfile));

    /// <summary>Runs the command <c>ollama</c>, which must succeed.</summary>
    public async Task RunAsync(params string[] arguments)
    {
        var (code, output) = await Programs.RunAsync(Program!, arguments, _home.Path, _environment);
        Assert.True(code == 0, output);
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await _process.DisposeAsync();
        _home.Dispose();
    }

    private async Task<bool> AnswersAsync()
    {
        Assert.True(_process.ExitCode is null, string.Join('\n', _process.Lines));
        using var response = await Client.GetAsync("/api/version");
        return response.IsSuccessStatusCode;
    }
}
