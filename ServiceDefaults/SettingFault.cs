using System.Text.RegularExpressions;
using Mesh.Contracts.Settings;
using Mesh.Contracts.Texts;
using Mesh.Platform.Files;
using Microsoft.Extensions.Options;

namespace ServiceDefaults;

/// <summary>Tells a start that failed by a setting or a file from one that failed by a bug.</summary>
public static partial class SettingFault
{
    /// <returns>The faults, a line each; null when no setting and no file is at fault.</returns>
    public static IReadOnlyList<string>? Lines(Exception fault) => fault switch
    {
        SettingException => fault.Message.ReplaceLineEndings("\n").Split('\n', StringSplitOptions.RemoveEmptyEntries),
        OptionsValidationException wrong => [.. wrong.Failures.Select(f => Annotated().Replace(f, "$1"))],
        InvalidOperationException when Unread().Match(fault.Message) is { Success: true } unread =>
            [$"{unread.Groups["key"].Value.Replace(":", "__")} is '{unread.Groups["value"].Value}'; "
                + $"it must be {Expected.InPlaceOf(unread.Groups["value"].Value, unread.Groups["type"].Value)}."],
        InvalidDataException or IOException or UnauthorizedAccessException or NewerFormatException => [fault.Message.ReplaceLineEndings(" ")],
        AggregateException { InnerExceptions: [var one] } => Lines(one),
        _ => null,
    };

    /// <summary>Of a fault that has <see cref="Lines"/>: a port or a lock may become free, and a disk may get room. All others wait for a person.</summary>
    public static bool MayPass(Exception fault) => fault switch
    {
        AggregateException { InnerExceptions: [var one] } => MayPass(one),
        _ => fault is IOException and not (UnreadableFileException or FileNotFoundException or DirectoryNotFoundException),
    };

    // What the binder of Microsoft.Extensions.Configuration says.
    [GeneratedRegex("^Failed to convert configuration value '(?<value>.*)' at '(?<key>[^']*)' to type '(?<type>[^']*)'", RegexOptions.Singleline)]
    private static partial Regex Unread();

    [GeneratedRegex(@"^DataAnnotation validation failed for '\w*' members: '.*?' with the error: '(?:The field )?(.*)'\.$", RegexOptions.Singleline)]
    private static partial Regex Annotated();
}
