using Mesh.Contracts.Settings;
using Mesh.Contracts.Texts;
using Mesh.Evaluation;
using Mesh.Governance.Acts;
using Mesh.Platform.Processes;
using ServiceDefaults;
using Spectre.Console;

namespace Mesh.Tool;

/// <summary>Faults as exit codes (<see cref="ExitCode"/>) and one line on standard error.</summary>
internal static class Faults
{
    public static Task<int> ReportAsync(Func<Task> work) => ReportAsync(Consoles.Error, async () =>
    {
        await work();
        return ExitCode.Ok;
    });

    public static async Task<int> ReportAsync(IAnsiConsole error, Func<Task<int>> work)
    {
        try
        {
            return await work();
        }
        catch (Exception fault) when (fault is ToolException or InvalidDataException or ActRefusedException or IOException or UnauthorizedAccessException
            or NewerFormatException or SettingException or EvaluationException)
        {
            Write(error, fault.Message);
            return fault switch
            {
                ToolException tool => tool.Code,
                EvaluationException { InnerException: ToolException request } => request.Code,
                NewerFormatException => ExitCode.Newer,
                SettingException or EvaluationException { IsUsage: true } => ExitCode.Usage,
                _ => ExitCode.Refused,
            };
        }
        catch (OperationCanceledException)
        {
            return ExitCode.Interrupted;
        }
    }

    /// <summary>A fault that no verb expects. The line says enough for a bug report.</summary>
    public static int ReportUnexpected(IAnsiConsole error, Exception fault)
    {
        // NSec's own message names no remedy.
        Write(error, (fault.InnerException is DllNotFoundException or PlatformNotSupportedException ? VisualCpp.Lack : null)
            ?? (fault is InvalidOperationException && SettingFault.Lines(fault) is [var setting] ? setting : null)
            ?? $"The command failed: {fault.Message} ({fault.GetType().Name} in {fault.TargetSite?.DeclaringType?.Name}.{fault.TargetSite?.Name})");
        return ExitCode.Refused;
    }

    /// <summary>In a pipe or a log the line is not wrapped, so that it can be searched.</summary>
    private static void Write(IAnsiConsole error, string line)
    {
        if (error.Profile.Out.IsTerminal)
            error.MarkupLine($"[red]{Plain.Markup(line)}[/]");
        else
            error.Profile.Out.Writer.WriteLine(Plain.Of(line));
    }
}
