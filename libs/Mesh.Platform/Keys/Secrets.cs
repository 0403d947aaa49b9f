using System.Text.RegularExpressions;

namespace Mesh.Platform.Keys;

/// <summary>Tells secrets of the mesh from text: people paste a key where its name belongs.</summary>
public static partial class Secrets
{
    /// <summary>Whether a text holds an API key, a browser's secret, a token that lets a machine join, or a private key; one that lost a few characters too.</summary>
    public static bool AreIn(string? text) => text is not null && Secret().IsMatch(text);

    [GeneratedRegex(@"sk-mesh-[A-Za-z0-9]{32,}|mesh-(?:owner|session|token)-[0-9a-f]{48,}|mesh-join-[A-Za-z0-9_-]{32,}|PRIVATE\+KEY\+\S|-----BEGIN [A-Z ]*PRIVATE KEY")]
    private static partial Regex Secret();
}
