using Mesh.Contracts.Settings;
using Mesh.Contracts.Texts;

namespace Mesh.Hosting.Starting;

/// <summary>Counts the crashes of one service, and says how long to wait before it is started again.</summary>
public sealed class Crashes
{
    private static readonly TimeSpan SteadyAfter = TimeSpan.FromSeconds(30);

    /// <summary>Just after a start, a host may still know the health of the process before.</summary>
    private static readonly TimeSpan NewsAfter = TimeSpan.FromSeconds(3);

    /// <summary>Crashes in a row.</summary>
    public int Count { get; private set; }

    /// <summary>A service with this exit code would end so again and again: a setting is wrong, or its data are newer than it is.</summary>
    public static bool IsFinal(int? exitCode) => exitCode is SettingException.ExitCode or NewerFormatException.ExitCode;

    /// <summary>0.25 s, doubled with every crash in a row, at most 30 s.</summary>
    public static TimeSpan BackOff(int crashes) => TimeSpan.FromSeconds(Math.Min(30, 0.25 * Math.Pow(2, Math.Min(crashes, 10))));

    /// <param name="wasHealthy">Such a service is in no crash loop, and comes back soon.</param>
    /// <returns>The pause before the next start.</returns>
    public TimeSpan Add(TimeSpan lived, bool wasHealthy)
    {
        var before = lived > SteadyAfter ? 0 : Count;
        Count = before + 1;
        return BackOff(wasHealthy && lived > NewsAfter ? Math.Min(before, 2) : before);
    }
}
