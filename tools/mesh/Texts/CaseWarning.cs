namespace Mesh.Tool.Texts;

internal static class CaseWarning
{
    /// <summary>A warning for each set of domains that differ only by case. They stay apart, because that may be meant.</summary>
    public static void Say(Terminal terminal, IEnumerable<string> domains)
    {
        foreach (var alike in domains.Distinct().GroupBy(domain => domain, StringComparer.OrdinalIgnoreCase).Where(alike => alike.Count() > 1))
            terminal.Say(
                $"[yellow]Warning:[/] {string.Join(" and ", alike.Select(domain => $"'{domain}'"))} differ only by case, and count as different domains.");
    }
}
