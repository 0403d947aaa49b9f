using System.Text.RegularExpressions;

namespace Mesh.Doctor;

public enum Severity
{
    Ok,

    /// <summary>The mesh starts, but could do better.</summary>
    Warning,

    /// <summary>The mesh does not start, or answers nothing.</summary>
    Error,
}

/// <summary>One line of <c>mesh doctor</c>.</summary>
/// <param name="Check">What was looked at, in one lower-case word. Several findings may share it.</param>
/// <param name="Remedy">What to do; every problem has one.</param>
public sealed partial record Finding(string Check, Severity Severity, string Message, string? Remedy = null)
{
    /// <summary>Any message may quote a setting, and an address in a setting may hold a password or a token.</summary>
    public string Message { get; } = AddressSecret().Replace(Message, "***");

    public static Finding Ok(string check, string message) => new(check, Severity.Ok, message);

    public static Finding Warning(string check, string message, string remedy) => new(check, Severity.Warning, message, remedy);

    public static Finding Error(string check, string message, string remedy) => new(check, Severity.Error, message, remedy);

    [GeneratedRegex(@"(?<=:/+)[^/\s]\S*(?=@)|(?<=:/\S*\?)[^\s']+")]
    private static partial Regex AddressSecret();
}
