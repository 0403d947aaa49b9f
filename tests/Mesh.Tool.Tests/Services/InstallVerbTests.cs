using Mesh.Governance.Http.Joining;
using Mesh.Hosting.Services;
using Mesh.Testing;
using Mesh.Tool.Tests.Governance;

namespace Mesh.Tool.Tests.Services;

/// <summary>Every command here prints or is refused, so that none installs a service on the machine that tests.</summary>
public sealed class InstallVerbTests : IDisposable
{
    private static readonly string Token = new JoinToken("dev", "sam", new('a', 64), new('b', 64), new byte[32], ["127.0.0.1:1"]).ToString();

    private readonly TemporaryFolder _folder = new();
    private readonly CommandLine _mesh;

    public InstallVerbTests() => _mesh = new("http://127.0.0.1:1", _folder.Path);

    public static TheoryData<string> Formats { get; } = [.. LocalService.Formats];

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task The_service_is_open_to_the_network_with_lan() =>
        Assert.Contains(" serve --Mesh:Lan=true\n", (await _mesh.RunAsync("service", "install", "serve", "--lan", "--print", "--format", "systemd")).Output);

    [Theory]
    [InlineData("serve --host 0.0.0.0 --port 9000", " serve --Mesh:Host=0.0.0.0 --Mesh:Port=9000\n")]
    [InlineData("--host desk --cert a --cert-key b", " serve --Mesh:Host=desk --Mesh:CertificateFile=a --Mesh:CertificateKeyFile=b\n")]
    [InlineData("up --host 0.0.0.0", "Only `mesh serve` takes --host")]
    public async Task A_service_with_a_host_runs_mesh_serve(string words, string said)
    {
        var ran = await _mesh.RunAsync(["service", "install", .. words.Split(' '), "--print", "--format", "systemd"]);
        Assert.Contains(said, ran.Output + ran.Error);
    }

    [Theory]
    [InlineData("--print --Mesh:Port=9000 --verbose")]
    [InlineData("up --Mesh:Port 9000 --verbose --dry-run")]
    [InlineData("--print up Mesh__Port=9000 --verbose")]
    public async Task It_runs_mesh_up_with_the_settings(string words)
    {
        var ran = await _mesh.RunAsync(["service", "install", "--format", "systemd", .. words.Split(' ')]);
        Assert.True(ran.Code == ExitCode.Ok, ran.Error);
        Assert.Contains(" up --Mesh:Port=9000 --verbose\n", ran.Output);
    }

    [Fact]
    public async Task It_runs_mesh_serve_with_the_models_and_settings()
    {
        var ran = await _mesh.RunAsync("service", "install", "serve", "hf:ada/sums", "--Mesh:Port", "9000", "--print", "--format", "systemd");
        Assert.True(ran.Code == ExitCode.Ok, ran.Error);
        Assert.Contains(" serve --Mesh:Port=9000 --Mesh:Models=hf:ada/sums\n", ran.Output);
    }

    [Theory, MemberData(nameof(Formats))]
    public async Task It_takes_over_the_variables_of_the_mesh_and_prints_no_secret(string format)
    {
        string[] kept =
        [
            "Mesh__Gpu", "HF_HOME", "GGML_VK_VISIBLE_DEVICES", "CUDA_VISIBLE_DEVICES", "no_proxy", "PATH", "DOTNET_ROOT", "Mesh__ApiKeysFile",
            "MeshGpu", "CUDA_PATH", "LD_LIBRARY_PATH", "npm_config_registry", "XDG_CACHE_HOME", "VK_DRIVER_FILES",
        ];
        string[] secret = ["HF_TOKEN", "Mesh__AppsToken", "OTEL_EXPORTER_OTLP_HEADERS", "Mesh__Notify__Slack"];
        foreach (var name in kept.Concat(secret).Append("SSH_AUTH_SOCK"))
            _mesh.Variables[name] = secret.Contains(name) ? "swordfish" : $"value-of-{name}";
        (_mesh.Variables["https_proxy"], _mesh.Variables["HTTP_PROXY"]) = ("http://ada:swordfish@proxy.invalid", "ada:swordfish@proxy.invalid:3128");

        var ran = await _mesh.RunAsync("service", "install", "--print", "--format", format, "--Mesh:SelfPrompt:ApiKey", "swordfish");
        var all = ran.Output + ran.Error;
        Assert.All(kept, name => Assert.Contains($"value-of-{name}", all));
        Assert.All([.. secret, "https_proxy", "HTTP_PROXY", "Mesh__SelfPrompt__ApiKey"], name => Assert.Contains(name, ran.Error));
        Assert.DoesNotContain("swordfish", all);
        Assert.DoesNotContain("SSH_AUTH_SOCK", all);
    }

    [Theory, MemberData(nameof(Formats))]
    public async Task The_service_of_a_joined_machine_has_no_token_and_printing_does_not_use_it(string format)
    {
        var ran = await _mesh.RunAsync("service", "install", "join", Token, "--models", Path.Combine(Checkout.Root, "models"), "--print", "--format", format);
        Assert.True(ran.Code == ExitCode.Ok, ran.Error);
        Assert.Contains("--models=", ran.Output + ran.Error);
        Assert.DoesNotContain(JoinToken.Prefix, ran.Output + ran.Error);
        Assert.Empty(Directory.GetFileSystemEntries(_folder.Path));
    }

    [Fact]
    public async Task The_service_of_a_joined_machine_gets_its_examples_which_need_a_model()
    {
        var file = _folder.Write("examples.txt", "a\nb\nc\nd\ne\n");
        var ran = await _mesh.RunAsync("service", "install", "join", Token, "--models", Checkout.Model("code"), "--examples", file, "--print");
        Assert.Contains("--examples=", ran.Output);
        Assert.Contains("Name it with --models", (await _mesh.RunAsync("service", "install", "join", Token, "--examples", file, "--print")).Error);
    }

    [Theory]
    [InlineData("join --examples absent.txt", "The examples cannot be read")]
    [InlineData("--prnt", "Unknown option '--prnt'. Did you mean --print?")]
    [InlineData("joyn", "Unknown command 'joyn'. Did you mean join?")]
    [InlineData("up --colour=red", "Unknown option '--colour'.")]
    [InlineData("up --Mesh:Port", "--Mesh:Port has no value.")]
    [InlineData("--format upstart", "'upstart'")]
    [InlineData("join --models", "--models")]
    [InlineData("join non+sense --models x.gguf", "Invalid token.")]
    [InlineData("TOKEN", "mesh service install join TOKEN")]
    public async Task Wrong_words_are_refused(string words, string message)
    {
        var ran = await _mesh.RunAsync(["service", "install", "--print", .. words.Replace("TOKEN", Token).Split(' ')]);
        Assert.Equal((ExitCode.Usage, ""), (ran.Code, ran.Output));
        Assert.Contains(message, ran.Error);
        Assert.DoesNotContain(Token, ran.Error);
    }

    [Fact]
    public async Task The_format_of_another_system_can_only_be_printed()
    {
        var ran = await _mesh.RunAsync("service", "install", "--format", LocalService.Formats.First(format => format != LocalService.OwnFormat));
        Assert.Equal(ExitCode.Usage, ran.Code);
        Assert.Contains("Add --print", ran.Error);
    }
}
