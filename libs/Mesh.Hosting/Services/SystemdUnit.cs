using System.Globalization;
using System.Text.RegularExpressions;

namespace Mesh.Hosting.Services;

/// <summary>The texts that systemd reads. Each of its settings has its own rules for quoting; see systemd.syntax(7) and systemd.exec(5).</summary>
internal static partial class SystemdUnit
{
    /// <summary>For a program or folder whose name systemd does not accept.</summary>
    private static readonly string[] ThroughShell = ["/bin/sh", "-c", "cd \"$1\" && shift && exec \"$@\"", "mesh"];

    /// <param name="secretsFile">Where <see cref="Secrets"/> is written.</param>
    /// <exception cref="ToolException">systemd would ignore a variable.</exception>
    public static string Of(ServicePlan plan, bool isSystem, string secretsFile)
    {
        if (plan.Variables.Keys.Concat(plan.Secrets.Keys).FirstOrDefault(name => !VariableName().IsMatch(name)) is { } wrong)
            throw ToolException.Usage($"systemd does not accept the variable name '{wrong}'. Unset it, and give the setting as an argument, such as --Mesh:Port=9000.");
        var isPlain = !Special().IsMatch(plan.Program) && !Special().IsMatch(plan.Folder);
        string[] command = isPlain ? [plan.Program, .. plan.Arguments] : [.. ThroughShell, plan.Folder, plan.Program, .. plan.Arguments];
        string?[] lines =
        [
            "# Written by `mesh service install`, which replaces this file.",
            "[Unit]",
            $"Description=mesh {plan.Arguments[0]}",
            isSystem ? "Wants=network-online.target\nAfter=network-online.target" : null,
            "StartLimitIntervalSec=0",
            "",
            "[Service]",
            "Type=exec",
            isSystem ? "User=root" : null,
            isPlain ? $"WorkingDirectory={plan.Folder.Replace("%", "%%")}" : null,
            $"ExecStart={string.Join(' ', command.Select(word => Quote(word.Replace("$", "$$"))))}",
            .. plan.Variables.Select(variable => $"Environment={Quote($"{variable.Key}={variable.Value}")}"),
            plan.Secrets.Count > 0 ? $"EnvironmentFile={Wildcard().Replace(secretsFile, @"\$0").Replace("%", "%%")}" : null,
            "SyslogIdentifier=mesh",
            "Restart=always",
            $"RestartSec={RestartPolicy.Pause.TotalSeconds:0}",
            "SuccessExitStatus=143",
            "# The mesh stops its processes in order, and restarts one that runs out of memory.",
            "KillMode=mixed",
            "OOMPolicy=continue",
            $"TimeoutStopSec={RestartPolicy.StopTimeout.TotalSeconds:0}",
            "",
            "[Install]",
            $"WantedBy={(isSystem ? "multi-user" : "default")}.target",
        ];
        return string.Concat(lines.OfType<string>().Select(line => line + "\n"));
    }

    /// <summary>Not in the unit, whose variables every user can query.</summary>
    public static string Secrets(ServicePlan plan) => string.Concat(plan.Secrets.Select(secret => $"{secret.Key}=\"{ShellSpecial().Replace(secret.Value, @"\$0")}\"\n"));

    private static string Quote(string word) => Bare().IsMatch(word) ? word : $"\"{string.Concat(word.Select(Escape))}\"";

    private static string Escape(char letter) => letter switch
    {
        '\\' or '"' => $"\\{letter}",
        '%' => "%%",
        < ' ' or '\x7f' => "\\x" + ((int)letter).ToString("x2", CultureInfo.InvariantCulture),
        _ => letter.ToString(),
    };

    [GeneratedRegex(@"^[A-Za-z0-9_/.,:=+-]+\z")]
    private static partial Regex Bare();

    [GeneratedRegex(@"^[A-Za-z_][A-Za-z0-9_]*\z")]
    private static partial Regex VariableName();

    [GeneratedRegex(@"[\p{Cc}""'\\$*?\[]|\s\z")]
    private static partial Regex Special();

    [GeneratedRegex(@"[\\*?\[]")]
    private static partial Regex Wildcard();

    [GeneratedRegex(@"[\\""`$]")]
    private static partial Regex ShellSpecial();
}
