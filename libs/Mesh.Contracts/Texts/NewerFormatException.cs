namespace Mesh.Contracts.Texts;

/// <summary>A newer release wrote it. Throw this only after every signature and hash that this release can check has held, so that a forgery cannot pass as merely newer.</summary>
/// <param name="subject">What was read, as the start of a sentence.</param>
/// <param name="unknown">What this release does not know: <c>the field 'x'</c>.</param>
public sealed class NewerFormatException(string subject, string unknown)
    : Exception($"{subject} is newer than this program, which does not know {unknown}. Upgrade to read it.")
{
    /// <summary>Of a service that ends by it. The command uses the same number.</summary>
    public const int ExitCode = 6;

    /// <summary>In a node's refusal.</summary>
    public const string Code = "newer_format";
}
