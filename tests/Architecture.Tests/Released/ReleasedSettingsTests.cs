using System.Text.RegularExpressions;
using Architecture.Tests.Settings;
using Mesh.Ensemble;
using Mesh.Testing.Released;

namespace Architecture.Tests.Released;

public sealed partial class ReleasedSettingsTests
{
    /// <summary>AppHost sets these for its own processes.</summary>
    private static readonly string[] Internal = ["MESH_APPHOST", "MESH_RESOURCE"];

    [Fact]
    public void Released_settings_keep_their_names() =>
        Baseline.AssertKept("settings.txt", [.. OfOptionClasses(), .. OfTokenLoop(), .. ReadByName().Except(Internal), .. OfCompose()]);

    private static IEnumerable<string> OfOptionClasses()
    {
        string? section = null;
        foreach (var cell in FirstCell().Matches(SettingsPage.Write()).Select(match => match.Groups[1].Value))
            if (cell.EndsWith("__", StringComparison.Ordinal))
                section = cell;
            else if (section is not null)
                yield return section + cell;
    }

    private static IEnumerable<string> OfTokenLoop()
    {
        foreach (var setting in EnsembleSetting.All)
        {
            yield return $"Mesh__Ensemble__{setting.Key}";
            if (setting.Scope != SettingScope.Router)
                yield return $"in a request: {setting.Name}";
            if (setting.Scope == SettingScope.Governed)
                yield return $"in a vote: {setting.Name}";
        }
    }

    /// <summary>Sections, settings and environment variables that the product's code names in a string.</summary>
    private static IEnumerable<string> ReadByName() =>
        from project in Repository.Projects
        where project.Layer is not ("tests" or "bench")
        let folder = Path.GetDirectoryName(Path.Combine(Repository.Root, project.Path))!
        from file in Directory.GetFiles(folder, "*.cs", SearchOption.AllDirectories)
        where Path.GetRelativePath(folder, file).Split(Path.DirectorySeparatorChar)[0] is not ("bin" or "obj")
        from name in Literal().Matches(File.ReadAllText(file))
        select name.Groups[1].Value.Replace(":", "__");

    private static IEnumerable<string> OfCompose() =>
        from file in Directory.GetFiles(Path.Combine(Repository.Root, "deploy"), "*compose*.y*ml", SearchOption.AllDirectories)
        from name in ComposeVariable().Matches(File.ReadAllText(file))
        select $"in Compose: {name.Groups[1].Value}";

    [GeneratedRegex(@"^\| `(\w+)` \|", RegexOptions.Multiline)]
    private static partial Regex FirstCell();

    [GeneratedRegex("\"(Mesh(?:(?::|__)[A-Za-z]+)+|(?:MESH|HF)_[A-Z_]+|DAPRD)\"")]
    private static partial Regex Literal();

    [GeneratedRegex(@"\$\{(MESH_\w+)")]
    private static partial Regex ComposeVariable();
}
