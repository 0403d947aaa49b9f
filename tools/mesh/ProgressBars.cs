using Mesh.Platform.Status;
using Spectre.Console;

namespace Mesh.Tool;

/// <summary>Shows the progress of a library's work.</summary>
internal static class ProgressBars
{
    public static Progress WithRemainingTime(this Progress progress) =>
        progress.Columns(new TaskDescriptionColumn(), new ProgressBarColumn(), new PercentageColumn(), new RemainingTimeColumn());

    public static BeginProgress Bars(this ProgressContext progress) => (name, steps) =>
    {
        var bar = progress.AddTask(Markup.Escape(name), maxValue: steps);
        return more => bar.Increment(more);
    };
}
