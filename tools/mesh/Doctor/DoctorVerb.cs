using System.CommandLine;
using System.Text.Json;
using System.Text.RegularExpressions;
using Mesh.Doctor;
using Mesh.Platform.Paths;
using Microsoft.Extensions.Configuration;
using Spectre.Console;

namespace Mesh.Tool.Doctor;

/// <summary><c>mesh doctor</c>: what the mesh would find on this machine, and what to do about it.</summary>
internal static partial class DoctorVerb
{
    public static Command Create(Terminal terminal)
    {
        var data = new Option<string?>("--data") { Description = "Data folder. Default: that of `mesh up`." };
        var json = new Option<bool>("--json") { Description = "Print only JSON." };
        var command = new Verb("doctor", "Check that the mesh can start here. Takes the settings of `mesh up`.", "mesh doctor\nmesh doctor --json --Mesh:Port=9000") { data, json };
        command.TreatUnmatchedTokensAsErrors = false; // settings
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            var settings = SettingsOf(arguments.UnmatchedTokens);
            if (arguments.GetValue(data) is { Length: > 0 } folder)
                settings[PathSettings.Data] = folder;
            var findings = await Checkup.RunAsync(settings, terminal.Clock, cancellationToken);
            var canStart = !Array.Exists(findings, finding => finding.Severity == Severity.Error);
            if (arguments.GetValue(json))
                terminal.Print(JsonSerializer.Serialize(
                    new { ok = canStart, checks = findings.Select(f => new { name = f.Check, status = StatusOf(f), message = f.Message, remedy = f.Remedy }) }));
            else
                Show(terminal, findings);
            return canStart ? ExitCode.Ok : ExitCode.Refused;
        });
        return command;
    }

    private static IConfigurationRoot SettingsOf(IReadOnlyList<string> arguments) => arguments.FirstOrDefault(argument => !Setting().IsMatch(argument)) is { } wrong
        ? throw ToolException.Usage($"'{wrong.Split('=')[0]}' is not an option of `mesh doctor`. Write a setting as --Mesh:Port=9000, or see `mesh doctor --help`.")
        : new ConfigurationBuilder().AddEnvironmentVariables().AddCommandLine([.. arguments]).Build();

    /// <summary>Lines are not wrapped, so that they can be searched and pasted.</summary>
    private static void Show(Terminal terminal, Finding[] findings)
    {
        foreach (var finding in findings)
        {
            var colour = finding.Severity switch { Severity.Ok => "green", Severity.Warning => "yellow", _ => "red" };
            terminal.Out.Markup($"[{colour}]{StatusOf(finding)}[/]");
            terminal.Print($"{"".PadRight(9 - StatusOf(finding).Length)}{finding.Check,-11}{Plain.Of(finding.Message)}");
            if (finding.Remedy is { } remedy)
                terminal.Print($"{"",20}{Plain.Of(remedy)}");
        }
        terminal.Print("");
        terminal.Print(findings.Max(finding => finding.Severity) switch
        {
            Severity.Ok => "No problems found.",
            Severity.Warning => "The mesh can run, but see the warnings above.",
            _ => "The mesh cannot run until the errors above are fixed.",
        });
    }

    private static string StatusOf(Finding finding) => finding.Severity.ToString().ToLowerInvariant();

    /// <summary>One of the mesh, or a variable such as DAPRD.</summary>
    [GeneratedRegex("^--((?i:Mesh):[^=]+|[A-Z][A-Z_]+)=")]
    private static partial Regex Setting();
}
