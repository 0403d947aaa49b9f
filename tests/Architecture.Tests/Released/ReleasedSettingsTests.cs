using Architecture.Tests.Settings;
using Mesh.Ensemble;
using Mesh.Testing.Released;

namespace Architecture.Tests.Released;

public sealed class ReleasedSettingsTests
{
    [Fact]
    public void Released_settings_keep_their_names() => Baseline.AssertKept("settings.txt",
    [
        .. SettingsPage.All.Select(row => row.Setting.Name), .. OfTokenLoop(), .. ProductSource.Names.Where(ManualSurface.Shows),
        .. ProductSource.ComposeVariables.Where(ManualSurface.Shows).Select(name => $"in Compose: {name}"),
    ]);

    private static IEnumerable<string> OfTokenLoop()
    {
        foreach (var setting in EnsembleSetting.All)
        {
            if (setting.Scope != SettingScope.Router)
                yield return $"in a request: {setting.Name}";
            if (setting.Scope == SettingScope.Governed)
                yield return $"in a vote: {setting.Name}";
        }
    }
}
