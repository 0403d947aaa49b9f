using System.Reflection;
using System.Text.RegularExpressions;
using Mesh.Accounts.Keys;
using Mesh.Contracts.Settings;
using Mesh.Testing;
using Mesh.Testing.Released;
using Mesh.Tool.Tests.Governance;

namespace Router.Api.Tests.Released;

/// <summary>The command lines of <c>mesh</c>, the router and the sidecar. This project references all three.</summary>
public sealed partial class ReleasedCommandTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    [Fact]
    public async Task Mesh_keeps_its_released_commands_options_and_arguments() => Baseline.AssertKept("help-mesh.txt", await ReadMeshAsync([]), CommandSurface.Breaks);

    [Fact]
    public void The_router_keeps_its_released_key_commands()
    {
        var lines = CommandSurface.Commands(HelpOf()).SelectMany(name => CommandSurface.Read($"Router.Api keys {name}", HelpOf(name)));
        Baseline.AssertKept("help-router.txt", lines.Where(line => !HelpOption().IsMatch(line)), CommandSurface.Breaks);

        static string HelpOf(params string[] command)
        {
            using var help = new StringWriter();
            KeyCommand.Run(["keys", .. command, "--help"], help, help);
            return help.ToString();
        }
    }

    [Fact]
    public async Task The_sidecar_keeps_its_released_commands_and_flags()
    {
        var help = (await BuiltProgram.RunAsync("Dapr.Sidecar", "--help")).Output;
        var words = SidecarWord().Matches(help)
            .Select(word => $"Dapr.Sidecar {word.Groups["word"]}{(word.Groups["required"].Success ? " = <value> required" : word.Groups["flag"].Success ? " = <value>" : "")}");
        Baseline.AssertKept("help-sidecar.txt", ["Dapr.Sidecar", .. words], CommandSurface.Breaks);
    }

    [Fact]
    public async Task Released_exit_codes_keep_their_numbers()
    {
        var source = await File.ReadAllTextAsync(Path.Combine(Checkout.Root, "libs", "Mesh.Hosting", "ExitCode.cs"));
        Baseline.AssertKept("exit-codes.txt",
        [
            .. typeof(ExitCode).GetFields(BindingFlags.Public | BindingFlags.Static).Select(code => $"mesh {code.Name} = {code.GetValue(null)} # {Meaning(code.Name)}"),
            $"any service: a setting is wrong = {typeof(SettingException).GetField(nameof(SettingException.ExitCode))!.GetValue(null)}",
            $"Router.Api keys: done = {Keys("add", "ada")}",
            $"Router.Api keys: could not be done = {Keys("revoke", "nobody")}",
            $"Router.Api keys: wrong arguments = {Keys("add")}",
            $"Dapr.Sidecar cannot start = {(await BuiltProgram.RunAsync("Dapr.Sidecar", "--app-id", "app", "--app-port", "none")).Code}",
        ]);

        string Meaning(string name) => Regex.Match(source, $@"<summary>(.*)</summary>\s*public const int {name} ").Groups[1].Value;

        int Keys(params string[] arguments) => KeyCommand.Run(["keys", .. arguments, "--file", Path.Combine(_folder.Path, "keys")], TextWriter.Null, TextWriter.Null);
    }

    public void Dispose() => _folder.Dispose();

    private async Task<List<string>> ReadMeshAsync(string[] command)
    {
        var help = (await new CommandLine("", _folder.Path).RunAsync([.. command, "--help"])).Output;
        // Every command inherits the options for help; they are listed once.
        var lines = CommandSurface.Read(string.Join(' ', ["mesh", .. command]), help).Where(line => command is [] || !HelpOption().IsMatch(line)).ToList();
        foreach (var name in CommandSurface.Commands(help))
            lines.AddRange(await ReadMeshAsync([.. command, name]));
        return lines;
    }

    [GeneratedRegex(@"^ +(?:Dapr\.Sidecar (?<word>[a-z]+)|(?<flag>(?<word>--[a-z-]+))(?<required>.*  required)?)", RegexOptions.Multiline)]
    private static partial Regex SidecarWord();

    [GeneratedRegex(@" (--help|-h|-\?) = ")]
    private static partial Regex HelpOption();
}
