using System.Text.RegularExpressions;
using Architecture.Tests.Settings;
using Mesh.Testing;
using Mesh.Testing.Manual;

namespace Architecture.Tests;

/// <summary>What holds for every Markdown file. Mesh.EndToEnd.Tests runs the examples.</summary>
public sealed partial class ManualTests
{
    [Fact]
    public void Every_link_leads_to_a_file_and_heading_that_exist() =>
        None(Page.All.SelectMany(page => page.Links.Where(link => !link.Contains("://") && !Exists(page, link)).Select(link => $"{page.Name}: {link}")));

    [Fact]
    public void The_README_lists_every_page()
    {
        // A link in a sentence does not put a page into the index.
        var links = Page.Named("README.md").LinksInTableUnder("Manual").ToHashSet();
        None(Page.All.Select(page => page.Name).Where(name => name.StartsWith("docs/", StringComparison.Ordinal) && !links.Contains(name)));
    }

    [Fact]
    public void Every_picture_is_shown()
    {
        var linked = Page.All.SelectMany(page => page.Links).Select(Path.GetFileName).ToHashSet();
        None(Directory.GetFiles(Path.Combine(Checkout.Root, "docs", "images"), "*.png").Where(file => !linked.Contains(Path.GetFileName(file))));
    }

    [Fact]
    public void The_manual_uses_the_terms_of_the_field() =>
        None(Page.All.SelectMany(page => PrivateTerm().Matches(page.Prose).Select(term => $"{page.Name}: {term.Value}")));

    [Fact]
    public void No_page_needs_files_beside_the_clone() =>
        None(Page.All.Where(page => page.Text.Contains("../shared")).Select(page => page.Name));

    [Fact]
    public void A_page_of_the_manual_is_a_guide_or_a_reference() =>
        None(Page.All.Select(page => page.Name).Where(name => name.Split('/') is ["docs", not ("guides" or "reference"), ..]));

    [Fact]
    public void A_guide_has_at_most_900_words() => None(Page.All
        .Where(page => page.Name.StartsWith("docs/guides/", StringComparison.Ordinal))
        .Select(page => (page.Name, Words: page.Text.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries).Length))
        .Where(page => page.Words > 900).Select(page => $"{page.Name}: {page.Words}"));

    [Fact]
    public void Every_setting_that_a_page_names_exists()
    {
        var known = SettingsPage.All.SelectMany(row => new[] { row.Setting.Name, row.Prefix.TrimEnd('_') }).ToHashSet();
        None(Page.All.SelectMany(page => SettingName().Matches(page.Text).Where(name => !known.Contains(name.Value.Replace(":", "__"))).Select(name => $"{page.Name}: {name}")));
    }

    private static bool Exists(Page page, string link)
    {
        var parts = link.Split('#');
        var folder = Path.Combine(Checkout.Root, Path.GetDirectoryName(page.Name)!);
        var target = parts[0].Length == 0 ? page.Name : Path.GetRelativePath(Checkout.Root, Path.Combine(folder, parts[0])).Replace('\\', '/');
        return parts is [_, var heading]
            ? Page.All.Any(other => other.Name == target && other.HeadingIds.Contains(heading))
            : !target.StartsWith("..", StringComparison.Ordinal) && Path.Exists(Path.Combine(Checkout.Root, target));
    }

    private static void None(IEnumerable<string> faults)
    {
        var all = string.Join('\n', faults);
        Assert.True(all.Length == 0, all);
    }

    [GeneratedRegex(@"\b(anchors?|thumbs?|lessons?|fores(ee|aw)\w*|strangers?|thoughts|K/V|(embedded|tiny) experts|the paper|the blueprint)\b", RegexOptions.IgnoreCase)]
    private static partial Regex PrivateTerm();

    [GeneratedRegex(@"\bMesh((__|:)[A-Z][a-z]\w*?(?=__|\b))+")]
    private static partial Regex SettingName();
}
