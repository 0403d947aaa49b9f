using Mesh.Hosting.Starting;
using Microsoft.Extensions.Configuration;

namespace Mesh.Hosting.Terminal;

/// <summary>How much the terminal shows.</summary>
/// <param name="IsVerbose">Also the start of each process.</param>
/// <param name="ShowsLogs">Every line of the services: also for a user who set a log level.</param>
public sealed record Verbosity(bool IsVerbose, bool ShowsLogs)
{
    private const string Setting = "Mesh:Verbose";

    /// <exception cref="StartException">The setting is not a Boolean.</exception>
    public static Verbosity Read(IConfiguration configuration)
    {
        var isVerbose = false;
        if (configuration[Setting] is { Length: > 0 } value && !bool.TryParse(value, out isVerbose))
            throw new StartException($"Mesh__Verbose is '{value}'; it must be true or false.");
        return new(isVerbose, isVerbose || LogLevels(configuration).Any());
    }

    /// <summary>Those that the user set, as environment variables.</summary>
    public static IEnumerable<(string Name, string Level)> LogLevels(IConfiguration configuration) =>
        configuration.GetSection("Logging:LogLevel")
            .GetChildren().Where(level => level.Value is { Length: > 0 }).Select(level => ($"Logging__LogLevel__{level.Key}", level.Value!));
}
