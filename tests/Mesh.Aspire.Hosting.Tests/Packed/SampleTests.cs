using System.Diagnostics;
using System.IO.Compression;
using System.Net;
using System.Text.Json;
using System.Xml.Linq;
using Mesh.Testing;
using Mesh.Testing.Hub;
using Mesh.Testing.Sidecars;

namespace Mesh.Aspire.Hosting.Tests.Packed;

/// <summary>The package as people have it who have no checkout. A stand-in for the hub gives the bundled model for arithmetic.</summary>
[Trait("Suite", "Full")]
public sealed class SampleTests(PackedSample sample) : IClassFixture<PackedSample>, IAsyncLifetime
{
    private const string AppHost = "bin/Debug/net11.0/Sample.AppHost.dll";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    private readonly TemporaryFolder _home = new();
    private readonly HttpClient _http = new();
    private StandInHub _hub = null!;

    public async Task InitializeAsync()
    {
        _hub = await StandInHub.StartAsync();
        _hub.Add("unsloth/Qwen3.5-0.8B-GGUF", "Qwen3.5-0.8B-Q4_K_M.gguf", File.ReadAllBytes(Checkout.Model("arithmetic")));
    }

    public async Task DisposeAsync()
    {
        await _hub.DisposeAsync();
        _http.Dispose();
        _home.Dispose();
    }

    [SkippableFact]
    public void The_package_depends_only_on_Aspire_Hosting()
    {
        SkipElsewhere();
        using var package = ZipFile.OpenRead(Directory.GetFiles(sample.Feed, "Mesh.Aspire.Hosting.*").Single());
        using var manifest = package.GetEntry("Mesh.Aspire.Hosting.nuspec")!.Open();
        var dependencies = XElement.Load(manifest).Descendants().Where(one => one.Name.LocalName == "dependency");
        Assert.Equal(["Aspire.Hosting"], dependencies.Select(one => one.Attribute("id")!.Value));
    }

    [SkippableFact]
    public async Task The_sample_answers_by_the_packed_tool_and_then_by_the_installed_command_with_one_download()
    {
        SkipElsewhere();
        var path = string.Join(':', Environment.GetEnvironmentVariable("PATH")!.Split(':').Where(folder => !File.Exists(Path.Combine(folder, "mesh"))));
        await RunSampleAsync(path, "tool exec Mesh.Tool@");
        var tools = Path.Combine(sample.Folder, "tools");
        await PackedSample.RunAsync(sample.Dotnet("tool", "install", "Mesh.Tool", "--tool-path", tools, "--source", sample.Feed));
        await RunSampleAsync($"{tools}:{path}", $"{tools}/mesh serve");
        Assert.Equal(1, _hub.Store.CopiesSent);
        Assert.False(Path.Exists(Path.Combine(_home.Path, ".mesh")));
    }

    [SkippableFact]
    public async Task What_the_manifest_says_serves_other_addresses_and_only_with_its_key()
    {
        SkipElsewhere();
        const string Key = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFG", Quantized = "hf:unsloth/Qwen3.5-0.8B-GGUF:Q4_K_M";
        var (file, port) = (Path.Combine(_home.Path, "manifest.json"), Ports.Free(1)[0]);
        await PackedSample.RunAsync(sample.Dotnet(AppHost, "--operation", "publish", "--publisher", "manifest", "--output-path", file));
        var manifest = JsonElement.Parse(File.ReadAllText(file)).GetProperty("resources");
        Assert.Equal("{chat.connectionString}", manifest.At("api/env/ConnectionStrings__chat"));
        Assert.Equal("Endpoint={llm.bindings.http.url}/v1;Key={llm-key.value};Model=qwen3.5:0.8b", manifest.At("chat/connectionString"));

        // The image's program as a process, with a folder for the volume.
        var container = manifest.GetProperty("llm");
        var start = new ProcessStartInfo(
            Path.Combine(TestAppHost.BuiltTool, "mesh"), container.GetProperty("args").EnumerateArray().Select(word => $"{word}"));
        foreach (var variable in container.GetProperty("env").EnumerateObject())
            start.Environment[variable.Name] = $"{variable.Value}".Replace(container.At("volumes/0/target"), _home.Path).Replace("{llm-key.value}", Key);
        (start.Environment["Mesh__Port"], start.Environment["HF_ENDPOINT"]) = ($"{port}", _hub.Url);
        start.Environment["Mesh__Models"] += $";{Quantized}";
        using var mesh = new StartedProgram(start);
        await mesh.UntilAsync(() => Task.FromResult(mesh.Output.Contains("The mesh is up")), "the mesh is up");

        foreach (var (address, model) in new[] { ("127.0.0.1", "qwen3.5:0.8b"), ("127.0.0.2", Quantized) })
        {
            using var answer = await _http.SendAsync(Question.To($"http://{address}:{port}/v1", Key, model));
            Assert.Contains(Question.Answer, await answer.Content.ReadAsStringAsync());
            using var refusal = await _http.SendAsync(Question.To($"http://{address}:{port}/v1", null, model));
            Assert.Equal(HttpStatusCode.Unauthorized, refusal.StatusCode);
        }
        Assert.DoesNotMatch($"sk-mesh-|{Key}", mesh.Output);
    }

    private static void SkipElsewhere() => Skip.IfNot(OperatingSystem.IsLinux(), "The scripts need Linux.");

    /// <param name="command">A part of the command line that must run the mesh.</param>
    private async Task RunSampleAsync(string path, string command)
    {
        var start = sample.Dotnet(AppHost, "--ASPIRE_ALLOW_UNSECURED_TRANSPORT=true", "--ASPIRE_VERSION_CHECK_DISABLED=true");
        // The SDK keeps its own home, with the user's package sources.
        start.Environment.TryAdd("DOTNET_CLI_HOME", start.Environment["HOME"]);
        (start.Environment["PATH"], start.Environment["HOME"], start.Environment["HF_ENDPOINT"]) = (path, _home.Path, _hub.Url);
        start.Environment["HF_HOME"] = Path.Combine(_home.Path, "cache");
        using var appHost = new StartedProgram(start);

        // Any answer shows that the API has started. WaitFor must have held it back until its first question can be answered.
        var api = $"http://localhost:{sample.Port}";
        await appHost.UntilAsync(async () => (await _http.GetAsync($"{api}/none")).StatusCode == HttpStatusCode.NotFound, "the API runs");
        Assert.Contains(Question.Answer, await _http.GetStringAsync($"{api}/?question={Uri.EscapeDataString(Question.Text)}"));
        Assert.Contains(OwnProcesses(), line => line.Contains(command));

        await PackedSample.RunAsync(new("kill", ["-TERM", $"{appHost.Id}"]));
        Assert.Equal(0, await appHost.ExitAsync(Limit));
        await Eventually.HoldsAsync(() => OwnProcesses().Count == 0, "no process is left", Limit, () => string.Join('\n', OwnProcesses()));
    }

    /// <summary>The command lines of all that run in the sample's folder.</summary>
    private List<string> OwnProcesses()
    {
        var lines = new List<string>();
        foreach (var process in Directory.GetDirectories("/proc").Where(folder => char.IsAsciiDigit(folder[^1])))
            try
            {
                if (new DirectoryInfo($"{process}/cwd").LinkTarget?.StartsWith(sample.Folder, StringComparison.Ordinal) == true
                    && File.ReadAllText($"{process}/cmdline").Replace('\0', ' ') is var line && !line.Contains("VBCSCompiler"))
                    lines.Add(line);
            }
            catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
            {
                // It has ended, or is another user's.
            }
        return lines;
    }
}
