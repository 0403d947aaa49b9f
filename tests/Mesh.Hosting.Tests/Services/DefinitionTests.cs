using System.Xml.Linq;
using Mesh.Hosting.Processes;
using Mesh.Hosting.Services;
using Mesh.Testing;

namespace Mesh.Hosting.Tests.Services;

public sealed class DefinitionTests : IDisposable
{
    private const string Odd = "a b \"c\" 'd' 100% %h $HOME ${X} & <é> \\n `e`\nExecStartPre=/bin/false", Secret = "very-secret";

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [SkippableTheory]
    [InlineData(false, "plain folder 50% &")]
    [InlineData(true, "plain folder 50% &")]
    [InlineData(true, "it's \"odd\" $HOME\\")]
    public async Task Systemd_reads_the_unit_as_it_was_meant(bool isRoot, string name)
    {
        Skip.IfNot(File.Exists("/usr/bin/systemd-analyze"), "systemd is not installed.");
        var folder = Directory.CreateDirectory(Path.Combine(_folder.Path, name)).FullName;
        var program = File.CreateSymbolicLink(Path.Combine(folder, "mesh"), "/bin/true").FullName;
        var files = new Systemd(new("ada", "/home/ada", isRoot), TimeProvider.System).FilesOf(Plan(program, folder));
        Assert.Equal(isRoot ? "/etc/systemd/system/mesh.service" : "/home/ada/.config/systemd/user/mesh.service", files[0].Path);
        AssertSecretIsApart(files);
        var unit = _folder.Write("mesh.service", files[0].Text);

        var verified = await SystemCommand.RunAsync(["systemd-analyze", "verify", unit], TimeProvider.System, default);
        Assert.True(verified.Succeeded && !verified.Error.Contains("mesh.service"), verified.Error);
        var parsed = (await SystemCommand.RunAsync(["env", "SYSTEMD_LOG_LEVEL=debug", "systemd-analyze", "verify", unit], TimeProvider.System, default)).Output;
        Assert.Contains($"Environment: Mesh__Models={Odd}\n", parsed);
        Assert.DoesNotContain("-> ExecStartPre", parsed);
        Assert.Contains("Environment: MESH_SERVICE=1\n", parsed);
        Assert.All(["\nRestart=always\n", "\nRestartSec=30\n", "\nStartLimitIntervalSec=0\n"], line => Assert.Contains(line, files[0].Text));
        Assert.DoesNotContain("RestartPreventExitStatus", files[0].Text);
    }

    [Fact]
    public void A_variable_that_systemd_would_ignore_is_refused() => Assert.Contains("'Mesh__Apps__my-app'", Assert.Throws<ToolException>(
        () => SystemdUnit.Of(ServicePlan.Of("/mesh", ["up"], "/", [("Mesh__Apps__my-app", "x")], []), false, "/secrets")).Message);

    [Fact]
    public void The_launch_agent_runs_the_plan_at_login()
    {
        var plan = Plan("/Users/a & <b>/mesh", Odd);
        var files = new Launchd(new("ada", "/Users/a & <b>", false), TimeProvider.System).FilesOf(plan);
        var agent = XDocument.Parse(files[0].Text).Root!.Element("dict")!.Elements("key").ToDictionary(key => key.Value, key => key.ElementsAfterSelf().First());
        Assert.Equal(Path.GetFileNameWithoutExtension(files[0].Path), agent["Label"].Value);
        Assert.Equal([plan.Program, "service", "run", files[1].Path], agent["ProgramArguments"].Elements().Select(word => word.Value));
        Assert.Equal(["DOTNET_ROOT", "/opt/dot net"], agent["EnvironmentVariables"].Elements().Select(word => word.Value));
        Assert.Equal("true", agent["RunAtLoad"].Name);
        AssertSecretIsApart(files);
        Assert.Equivalent(plan, ServicePlan.Read(_folder.Write("service.json", files[1].Text)), strict: true);
    }

    [Theory]
    [InlineData(false, "LogonTrigger", "InteractiveToken")]
    [InlineData(true, "BootTrigger", "S4U")]
    public void The_scheduled_task_needs_no_password_and_has_no_time_limit(bool isAdministrator, string trigger, string logon)
    {
        var files = new ScheduledTask(new(@"PC\ada", @"C:\Users\A & B", isAdministrator), TimeProvider.System).FilesOf(Plan(@"C:\Users\A & B\mesh.exe", Odd));
        var task = XElement.Parse(files[0].Text).Descendants().ToLookup(element => element.Name.LocalName, element => element.Value);
        Assert.Single(task[trigger]);
        Assert.Equal([logon], task["LogonType"]);
        Assert.All(task["UserId"], user => Assert.Equal(@"PC\ada", user));
        Assert.Equal(["PT0S"], task["ExecutionTimeLimit"]);
        Assert.Equal(["false"], task["StopIfGoingOnBatteries"]);
        Assert.Equal(["\"C:\\Users\\A & B\\mesh.exe\"", $"service run \"{files[1].Path}\""], task["Command"].Concat(task["Arguments"]));
        AssertSecretIsApart(files);
    }

    [Fact]
    public void The_command_is_the_one_beside_the_store()
    {
        var store = Directory.CreateDirectory(Path.Combine(_folder.Path, ".store", "mesh.tool", "1.0.0", "tools")).FullName;
        Assert.Null(ToolCommand.Find(store));
        Assert.Equal(_folder.Write(OperatingSystem.IsWindows() ? "mesh.exe" : "mesh", ""), ToolCommand.Find(store));
    }

    [SkippableFact]
    public void The_command_of_an_installed_archive_is_the_link_that_outlives_its_version()
    {
        Skip.If(OperatingSystem.IsWindows(), "install.ps1 keeps one folder.");
        var version = Directory.CreateDirectory(Path.Combine(_folder.Path, "lib", "mesh", "version-1")).FullName + "/";
        var program = _folder.Write("lib/mesh/version-1/mesh", "");
        Assert.Equal(program, ToolCommand.Find(version));
        var link = Path.Combine(Directory.CreateDirectory(Path.Combine(_folder.Path, "bin")).FullName, "mesh");
        File.CreateSymbolicLink(link, program);
        Assert.Equal(link, ToolCommand.Find(version));
    }

    private static ServicePlan Plan(string program, string folder) =>
        ServicePlan.Of(program, ["up", $"--Mesh:Data={Odd}"], folder, [("Mesh__Models", Odd), ("HF_TOKEN", Secret), ("DOTNET_ROOT", "/opt/dot net")], []);

    private static void AssertSecretIsApart(IReadOnlyList<ServiceFile> files) =>
        Assert.Equal([(false, false), (true, true)], files.Select(file => (file.IsSecret, file.Text.Contains(Secret))));
}
