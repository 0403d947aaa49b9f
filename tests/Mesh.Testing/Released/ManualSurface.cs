using System.Text.RegularExpressions;

namespace Mesh.Testing.Released;

/// <summary>What the manual shows to users. Only that enters the baseline.</summary>
public static partial class ManualSurface
{
    private static readonly string Code = string.Join('\n',
        from page in Directory.GetFiles(Path.Combine(Checkout.Root, "docs"), "*.md", SearchOption.AllDirectories)
        from span in CodeSpan().Matches(File.ReadAllText(page))
        select span.Value);

    /// <summary>Whether a page has this whole name in code.</summary>
    public static bool Shows(string name) => Regex.IsMatch(Code, $@"(?<!\w){Regex.Escape(name)}(?!\w|\.\w)");

    /// <summary>The manual shows whole groups, such as <c>/mesh</c> and <c>/governance/*</c>. Some of their routes are not for users.</summary>
    public static bool ShowsRoute(string method, string path) => !InternalRoute().IsMatch($"{method.ToUpperInvariant()} {path}");

    [GeneratedRegex("```.*?```|`[^`]+`", RegexOptions.Singleline)]
    private static partial Regex CodeSpan();

    /// <summary>Only the mesh's own programs and the console's page call these.</summary>
    [GeneratedRegex("""
        \ /(chorus|dapr|door|governance/owner|console/(sign-in|session)|mesh/requests/alone)(/|$)
        | ^POST\ /governance/(audits(/replicas|/seed)?|certificates|gateways|machines|self|pairing/(knocks|resignations))$
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex InternalRoute();
}
