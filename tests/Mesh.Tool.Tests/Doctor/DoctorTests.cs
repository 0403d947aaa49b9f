using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Mesh.Doctor;
using Mesh.Platform.Paths;
using Mesh.Testing;
using Mesh.Tool.Tests.Governance;

namespace Mesh.Tool.Tests.Doctor;

public sealed class DoctorTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly TcpListener _other = new(IPAddress.Loopback, 0);
    private readonly int _port;

    public DoctorTests()
    {
        _other.Start();
        _port = ((IPEndPoint)_other.LocalEndpoint).Port;
    }

    private string Data => Path.Combine(_folder.Path, "new", "data");

    private string[] Usual => ["doctor", $"--Mesh:Data={Data}", $"--Mesh:Port={_port}", "--Mesh:Sidecar=embedded", "--Mesh:Gpu=off"];

    public void Dispose()
    {
        _other.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task A_machine_that_can_run_the_mesh_gets_a_line_for_each_check_and_is_left_as_it_was()
    {
        _other.Stop();
        var ran = await RunAsync();
        Assert.True(ran.Code == ExitCode.Ok, ran.Output);
        string[] lines = ["system .*NET 11", "llama.cpp +ggml", "gpu .*turned off", "memory .*budget", "data .*can be created", "models .*bundled", "dapr .*embedded", "proxy"];
        foreach (var line in lines)
            Assert.Matches($"(?m)^(ok|warning) +{line}", ran.Output);
        Assert.Contains($"{_port} (router) is free", ran.Output);
        Assert.Empty(Directory.GetFileSystemEntries(_folder.Path));
    }

    [Theory]
    [InlineData("--Mesh:Port=80a", "ports", "Mesh__Port is '80a'")]
    [InlineData("--Mesh:Gateway:Address=here", "ports", "Mesh__Gateway__Address is 'here'")]
    [InlineData("--Mesh:Sidecar=docker", "dapr", "Mesh__Sidecar is 'docker'")]
    [InlineData("--Mesh:Worker:MemoryBudget=8G", "memory", "Mesh__Worker__MemoryBudget is '8G'")]
    [InlineData("--Mesh:Gpu=yes", "gpu", "Mesh__Gpu is 'yes'")]
    [InlineData("--Mesh:Inference:GpuBudget=-1", "gpu", "Mesh__Inference__GpuBudget is '-1'")]
    [InlineData("--Mesh:Models=absent", "models", "does not exist")]
    [InlineData("--Mesh:Models=preset:none", "models", "The presets are")]
    public async Task A_wrong_setting_is_an_error_with_its_value_and_a_remedy(string setting, string check, string said)
    {
        _other.Stop();
        await AssertErrorAsync(check, said, setting);
    }

    [Fact]
    public async Task A_file_in_the_place_of_the_data_folder_is_an_error()
    {
        _other.Stop();
        await File.WriteAllTextAsync(Path.GetDirectoryName(Data)!, "");
        await AssertErrorAsync("data", "is a file");
    }

    [Fact]
    public async Task A_port_of_another_program_is_an_error()
    {
        var running = AssertErrorAsync("ports", $"{_port} (router) is used by another program");
        (await _other.AcceptSocketAsync().WaitAsync(TimeSpan.FromMinutes(1))).Dispose();
        await running;
    }

    [Fact]
    public async Task The_port_of_the_mesh_that_runs_on_the_data_folder_is_no_problem()
    {
        Directory.CreateDirectory(Data);
        await using var held = File.Open(DataLock.In(Data), FileMode.Create, FileAccess.ReadWrite, FileShare.None);
        RouterAddress.Write(Data, $"http://127.0.0.1:{_port}");
        var ran = await RunAsync();
        Assert.Equal(ExitCode.Ok, ran.Code);
        Assert.Contains($"{_port} (router) is used by the running mesh", ran.Output);
    }

    [Fact]
    public async Task A_check_that_throws_is_one_warning()
    {
        var finding = Assert.Single(await Checkup.Start("data", () => throw new ArgumentException("No drive.")));
        Assert.Equal((Severity.Warning, "The check failed: No drive."), (finding.Severity, finding.Message));
    }

    [Fact]
    public async Task An_unknown_option_is_refused_without_its_value()
    {
        var ran = await RunAsync("--token=secret");
        Assert.Equal((ExitCode.Usage, ""), (ran.Code, ran.Output));
        Assert.Contains("'--token' is not an option", ran.Error);
    }

    [Theory]
    [InlineData("proxy.example:3128", "http://proxy.example:3128"), InlineData("SOCKS5://ada:p@ss/word@proxy.example:1080/?secret", "socks5://proxy.example:1080")]
    [InlineData("ada:secret", null), InlineData("ftp://proxy.example", null), InlineData("http://", null), InlineData("http://proxy.example:99999", null)]
    public void Of_a_proxy_only_scheme_host_and_port_are_shown(string value, string? shown) => Assert.Equal(shown, ProxyCheck.AddressOf(value));

    [Fact]
    public void No_message_shows_the_secrets_of_an_address() => Assert.Equal(
        "'https://***@hub.example/a.gguf?***' is wrong.", Finding.Ok("models", "'https://ada:secret@hub.example/a.gguf?token=secret' is wrong.").Message);

    /// <summary>A process reads its proxy and loads llama.cpp only once.</summary>
    [Fact, Trait("Suite", "Full")]
    public async Task The_program_explains_a_broken_library_and_the_proxy_and_prints_no_secret()
    {
        _other.Stop();
        await File.WriteAllTextAsync(Path.Combine(_folder.Path, OperatingSystem.IsWindows() ? "llama.dll" : OperatingSystem.IsMacOS() ? "libllama.dylib" : "libllama.so"), "no");
        var start = new ProcessStartInfo("dotnet", [Path.Combine(AppContext.BaseDirectory, "mesh.dll"), .. Usual]) { RedirectStandardOutput = true };
        (string Name, string Value)[] variables =
            [("MESH_LLAMA_DIR", _folder.Path), ("HF_TOKEN", "secret"), ("https_proxy", "http://ada:secret@127.0.0.1:9"), ("http_proxy", "ada:secret"), ("no_proxy", "*.example")];
        foreach (var (name, value) in variables)
            start.Environment[name] = value;
        using var process = Process.Start(start)!;
        var output = await process.StandardOutput.ReadToEndAsync().WaitAsync(TimeSpan.FromMinutes(2));
        await process.WaitForExitAsync();

        Assert.Equal(ExitCode.Refused, process.ExitCode);
        Assert.Matches("error +llama.cpp .*\n.*MESH_LLAMA_DIR", output);
        foreach (var said in (string[])["https_proxy is http://127.0.0.1:9", "Downloads use the proxy", "http_proxy is not a valid", "no_proxy has an entry with '*'"])
            Assert.Contains(said, output);
        Assert.DoesNotContain("secret", output);
    }

    private async Task AssertErrorAsync(string check, string said, params string[] settings)
    {
        var ran = await RunAsync([.. settings, "--json"]);
        var report = JsonElement.Parse(ran.Output);
        Assert.Equal((ExitCode.Refused, false), (ran.Code, report.GetProperty("ok").GetBoolean()));
        var error = Assert.Single(report.GetProperty("checks").EnumerateArray(), one => one.GetProperty("status").GetString() == "error");
        Assert.Equal(check, error.GetProperty("name").GetString());
        Assert.Contains(said, error.GetProperty("message").GetString());
        Assert.NotEmpty(error.GetProperty("remedy").GetString()!);
    }

    private Task<Ran> RunAsync(params string[] more) => new CommandLine("", "").RunAsync([.. Usual, .. more]);
}
