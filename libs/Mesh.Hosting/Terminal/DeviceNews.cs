using Mesh.Platform.Status;

namespace Mesh.Hosting.Terminal;

/// <summary>What the terminal says of this machine's GPUs: each fact once, however many experts it concerns. For one thread at a time.</summary>
internal sealed class DeviceNews(Action<string> write)
{
    private const int MaxReasonsAtOnce = 4, MaxRemembered = 4096;

    private readonly HashSet<string> _said = [];

    /// <param name="isTerminal">There the status line shows the progress.</param>
    public void SayDownloads(IEnumerable<StatusLine> pending, bool isTerminal)
    {
        foreach (var download in pending.GroupBy(status => status.Libraries).Where(download => download.Key is not null))
        {
            var progress = isTerminal ? "." : $", {Math.Min(download.Max(status => status.Percent), 99) / 25 * 25} %";
            if ($"  Downloading {download.Key}{progress}" is var line && IsNew(line))
                write(line);
        }
    }

    /// <summary>A machine that joined says these in its own terminal.</summary>
    public void Say(IEnumerable<StatusLine> experts)
    {
        StatusLine[] own = [.. experts.Where(status => !status.IsRemote)];
        foreach (var alike in News(own, status => status.Gpu))
            write(alike.Names.Length == 1 ? $"{Subject(alike.Names)} runs on {alike.Fact}."
                : $"{(alike.Names.Length == own.Length ? "The experts" : Subject(alike.Names))} run on {alike.Fact}.");
        var reasons = News(own, status => status.DeviceReason);
        foreach (var alike in reasons.Take(MaxReasonsAtOnce))
        {
            var isPartly = own.Any(status => status.DeviceReason == alike.Fact && status.Gpu is not null);
            write($"{Subject(alike.Names)} {(alike.Names.Length == 1 ? "runs" : "run")} {(isPartly ? "partly " : "")}on the CPU. {alike.Fact}");
        }
        if (reasons.Length > MaxReasonsAtOnce)
            write("More experts use the CPU. `mesh ps` says why.");
    }

    private static string Subject(string[] names) => $"{(names.Length == 1 ? "Expert" : "Experts")} {Names.Some(names)}";

    private (string Fact, string[] Names)[] News(StatusLine[] experts, Func<StatusLine, string?> fact) =>
        [.. experts.GroupBy(fact, status => status.Expert!).Where(alike => alike.Key is not null && IsNew(alike.Key)).Select(alike => (alike.Key!, alike.ToArray()))];

    private bool IsNew(string fact) => _said.Count < MaxRemembered && _said.Add(fact);
}
