using System.Text.RegularExpressions;
using Mesh.Contracts.Settings;

namespace Architecture.Tests.Settings;

public sealed class SettingsPageTests
{
    [Fact]
    public void The_page_of_settings_is_what_the_code_says()
    {
        var page = SettingsPage.Write();
        if (Environment.GetEnvironmentVariable("MESH_WRITE_DOCS") is { Length: > 0 })
            File.WriteAllText(SettingsPage.Path, page);
        Assert.True(File.Exists(SettingsPage.Path) && File.ReadAllText(SettingsPage.Path).ReplaceLineEndings("\n") == page,
            "docs/reference/settings.md is out of date. To write it: MESH_WRITE_DOCS=1 dotnet test tests/Architecture.Tests --filter SettingsPage");
    }

    [Fact]
    public void Every_name_that_the_product_reads_is_listed()
    {
        string[] listed =
        [
            .. SettingsPage.All.SelectMany(row => new[] { row.Setting.Name, row.Prefix.TrimEnd('_') }), .. NamedSettings.Variables.SelectMany(row => row.Names.Split(' ')),
            .. NamedSettings.OfBuild.Select(setting => setting.Name),
        ];
        var missing = ProductSource.Names.Concat(ProductSource.ComposeVariables).Concat(ProductSource.BuildProperties)
            .Where(name => !listed.Any(entry => entry == name || (entry.EndsWith('*') && name.StartsWith(entry[..^1], StringComparison.Ordinal)))).ToArray();
        Assert.True(missing.Length == 0, $"Add these to {nameof(NamedSettings)}: {string.Join(", ", missing)}");
    }

    [Fact]
    public void Every_option_class_that_the_product_binds_is_listed() =>
        Assert.Equal(ProductSource.BoundClasses.Order(), SettingsPage.Classes.Select(options => Path.GetFileNameWithoutExtension(options.File)).Append("EnsembleOptions").Order());

    [Fact]
    public void Every_setting_has_a_description() => Assert.All(SettingsPage.All, row => Assert.Matches("^[A-Z`]", row.Setting.Text));

    [Fact]
    public void Every_value_of_an_enum_setting_is_described()
    {
        var values = SettingsPage.All.Select(row => row.Setting).Where(setting => setting.Type is not null)
            .SelectMany(setting => ProductSource.ValuesOf(setting.Type!), (setting, value) => (setting.Text, Value: value)).ToArray();
        Assert.Contains(values, one => one.Value == "HalfDecode");
        Assert.All(values, one => Assert.Contains($"`{one.Value}`", one.Text, StringComparison.OrdinalIgnoreCase));
    }

    [Fact]
    public void The_defaults_that_AppHost_adds_are_listed()
    {
        var added = Regex.Matches(File.ReadAllText(Path.Combine(Repository.Root, "libs", "Mesh.Hosting", "Starting", "MeshSettings.cs")), @"TryAdd\(""(\w+)"", (?:""(\w+)"")?");
        Assert.Equal(added.Select(match => match.Groups[1].Value).Append("Mesh__Models").Order(), NamedSettings.UnderAppHost.Keys.Order());
        Assert.All(added.Where(match => match.Groups[2].Success), match => Assert.Equal($"`{match.Groups[2]}`", NamedSettings.UnderAppHost[match.Groups[1].Value]));
    }

    [Fact]
    public void Every_old_name_leads_to_a_setting() =>
        Assert.All(RenamedSettings.All, renamed => Assert.Contains($"{renamed.Section}:{renamed.New}".Replace(":", "__"), SettingsPage.All.Select(row => row.Setting.Name)));
}
