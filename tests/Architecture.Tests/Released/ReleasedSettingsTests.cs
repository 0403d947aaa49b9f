using Architecture.Tests.Settings;
using Mesh.Contracts.Settings;
using Mesh.Ensemble;
using Mesh.Testing.Released;

namespace Architecture.Tests.Released;

public sealed class ReleasedSettingsTests
{
    [Fact]
    public void Released_settings_keep_their_names() => Baseline.AssertKept("settings.txt",
    [
        .. SettingsPage.Classes.SelectMany(options => OptionClass.Read(options.File, options.Prefix)).Select(setting => setting.Name),
        .. RenamedSettings.All.Select(renamed => $"{renamed.Section}:{renamed.Old}".Replace(":", "__")),
        .. OfTokenLoop(), .. ProductSource.Names, .. ProductSource.ComposeVariables.Select(name => $"in Compose: {name}"),
    ]);

    private static IEnumerable<string> OfTokenLoop()
    {
        foreach (var setting in EnsembleSetting.All)
        {
            yield return SettingsPage.Ensemble + setting.Key;
            if (setting.Scope != SettingScope.Router)
                yield return $"in a request: {setting.Name}";
            if (setting.Scope == SettingScope.Governed)
                yield return $"in a vote: {setting.Name}";
        }
    }
}
