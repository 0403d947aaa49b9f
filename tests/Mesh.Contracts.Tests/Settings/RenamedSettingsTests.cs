using Mesh.Contracts.Settings;

namespace Mesh.Contracts.Tests.Settings;

public sealed class RenamedSettingsTests
{
    [Theory, InlineData("4", null), InlineData("", null), InlineData("4", "8")]
    public void An_old_name_is_refused_with_the_new_one(string underOld, string? underNew)
    {
        var given = new Dictionary<string, string?> { ["Mesh:Swarm:MostAgents"] = underOld, ["Mesh:Swarm:MaxLearners"] = underNew };
        var refusal = Assert.Throws<SettingException>(() => RenamedSettings.Refuse(given.GetValueOrDefault));
        Assert.Equal("Mesh__Swarm__MostAgents is now called Mesh__Swarm__MaxLearners. Use that name.", refusal.Message);
    }

    [Fact]
    public void New_names_pass() => RenamedSettings.Refuse(name => RenamedSettings.All.Any(s => name == $"{s.Section}:{s.New}") ? "1" : null);
}
