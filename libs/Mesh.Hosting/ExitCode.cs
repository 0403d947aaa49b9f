namespace Mesh.Hosting;

/// <summary>What the program ends with; the same for every verb.</summary>
public static class ExitCode
{
    /// <summary>Success.</summary>
    public const int Ok = 0;

    /// <summary>Refused, rejected or rolled back. The reason is on stderr.</summary>
    public const int Refused = 1;

    /// <summary>Invalid arguments or input file.</summary>
    public const int Usage = 2;

    /// <summary>The mesh or some of its nodes are unreachable.</summary>
    public const int Unreachable = 3;

    /// <summary>Timeout or no quorum. The request may still take effect.</summary>
    public const int TimedOut = 4;

    /// <summary>Verification failed.</summary>
    public const int Unverified = 5;

    /// <summary>A newer release wrote it: upgrade. It is neither verified nor known to be forged.</summary>
    public const int Newer = 6;

    /// <summary>Interrupted.</summary>
    public const int Interrupted = 130;
}

/// <summary>Ends a verb with a message for people.</summary>
/// <param name="code">One of <see cref="ExitCode"/>.</param>
public sealed class ToolException(int code, string message) : Exception(message)
{
    public int Code => code;

    /// <summary>Why the mesh refused it, in its own word (<c>ActCode</c>); null: it did not say.</summary>
    public string? Reason { get; init; }

    public static ToolException Refused(string message) => new(ExitCode.Refused, message);

    public static ToolException Usage(string message) => new(ExitCode.Usage, message);

    public static ToolException Unverified(string message) => new(ExitCode.Unverified, message);
}
