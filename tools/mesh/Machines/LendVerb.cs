using System.CommandLine;
using Mesh.Joining.Computers;
using Mesh.Joining.Lending;
using Mesh.Tool.Client;
using Mesh.Tool.Texts;

namespace Mesh.Tool.Machines;

/// <summary><c>mesh lend</c>. It works on the machine's folder, so it needs neither the machine's process nor the home.</summary>
internal static class LendVerb
{
    private static readonly TimeSpan FollowTimeout = TimeSpan.FromSeconds(10), PollInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MaxPause = TimeSpan.FromDays(365);

    public static Command Create(Terminal terminal)
    {
        var pause = new Option<TimeSpan?>("--pause")
        {
            Description = "Rest for this long, such as 30m, 2h or 7d.",
            HelpName = "duration",
            CustomParser = Durations.Parse,
        };
        var resume = new Option<bool>("--resume") { Description = "End the pause." };
        var hours = new Option<string?>("--hours")
        {
            Description = "Lend only in these hours of local time, such as 22-7 or 22:30-6:15. 'all' ends the limit.",
            HelpName = "from-to",
        };
        var idle = new Option<bool?>("--when-idle")
        {
            Description = "Lend only on mains, and while other programs leave the processor and GPU free. --when-idle=false ends the limit.",
        };
        var json = new Option<bool>("--json") { Description = "Print JSON." };
        var given = new Option<string?>("--data") { Description = "State folder. Default: joined in the data folder." };
        var verb = new Verb("lend", "Show what this machine has done for its mesh, and limit when it works.",
            "mesh lend\nmesh lend --pause 2h\nmesh lend --hours 22-7 --when-idle") { pause, resume, hours, idle, json, given };
        verb.Does(terminal, async (arguments, cancellationToken) =>
        {
            var (length, ends, range, whenIdle) =
                (arguments.GetValue(pause), arguments.GetValue(resume), arguments.GetValue(hours), arguments.GetValue(idle));
            if (length is not null && ends)
                throw ToolException.Usage("Give either --pause or --resume.");
            if (length > MaxPause)
                throw ToolException.Usage("A pause lasts at most 365d. `mesh leave` ends the membership.");
            var allowed = range is null or "all" ? null : ParseHours(range);
            var folder = FolderIn(MeshOptions.DataOf(terminal, arguments.GetValue(given)));
            var (files, now) = (new LendingFiles(folder), terminal.Clock.GetUtcNow());
            var limits = length is null && !ends && range is null && whenIdle is null
                ? files.ReadLimits() ?? throw new InvalidDataException(
                    $"{files.LimitsPath} cannot be read, so this machine rests. Set its limits again, or clear them with `mesh lend --resume`.")
                : files.ChangeLimits(old =>
                    new(ends ? null : now + length ?? old.PausedUntil, range is null ? old.Hours : allowed, whenIdle ?? old.WhenIdle));
            var report = await FollowAsync(files, folder, limits, terminal.Clock, cancellationToken);
            var view = LendingView.Of(limits, report, MachineProcess.IsRunningIn(folder), terminal.Clock);
            if (arguments.GetValue(json))
                terminal.Print(view.ToJson().ToJsonString());
            else
                foreach (var line in view.Lines())
                    terminal.Print(line);
            return view.IsRunning && report?.Limits != limits
                ? throw new ToolException(ExitCode.TimedOut,
                    "The running machine has not confirmed these limits. Restart it: `mesh down`, then `mesh join`.")
                : ExitCode.Ok;
        });
        return verb;
    }

    private static LendingHours ParseHours(string text)
    {
        try
        {
            return LendingHours.Parse(text);
        }
        catch (FormatException fault)
        {
            throw ToolException.Usage(fault.Message);
        }
    }

    private static string FolderIn(string data) =>
        Array.Find([new JoinedComputer(data).Folder, data], one => File.Exists(Path.Combine(one, "joined.json")))
        ?? throw new ToolException(ExitCode.Refused, "This computer has not joined a mesh, so it lends nothing. `mesh join` joins one.");

    /// <summary>Waits until a running machine has acted on the limits, so that the command says what is, and not what will be.</summary>
    private static async Task<LendingReport?> FollowAsync(
        LendingFiles files, string folder, LendingLimits limits, TimeProvider time, CancellationToken cancellationToken)
    {
        for (var began = time.GetTimestamp(); ; await Task.Delay(PollInterval, time, cancellationToken))
        {
            var report = files.ReadReport();
            if ((report is { IsHandingOver: false } && report.Limits == limits && (report.Unknown is not null || !limits.WhenIdle))
                || !MachineProcess.IsRunningIn(folder) || time.GetElapsedTime(began) > FollowTimeout)
                return report;
        }
    }
}
