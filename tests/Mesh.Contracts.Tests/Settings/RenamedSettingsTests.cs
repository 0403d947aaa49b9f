using Mesh.Contracts.Settings;

namespace Mesh.Contracts.Tests.Settings;

public sealed class RenamedSettingsTests
{
    [Theory]
    [InlineData("4", null, "4")]
    [InlineData("", null, "")]
    [InlineData("4", "8", null)]
    [InlineData("4", "", null)]
    [InlineData(null, null, null)]
    public void An_old_name_counts_unless_the_new_one_is_given(string? underOld, string? underNew, string? taken)
    {
        var given = new Dictionary<string, string?> { ["Mesh:Swarm:MostAgents"] = underOld, ["Mesh:Swarm:MaxLearners"] = underNew };
        Assert.Equal(taken is null ? [] : [("Mesh:Swarm:MaxLearners", taken)], RenamedSettings.Resolve(given.GetValueOrDefault));
    }

    [Theory]
    [InlineData("MaxTokens must be between 1 and 9.", "MaxTokens (formerly MostTokens) must be between 1 and 9.")]
    [InlineData("Mesh__SelfPrompt__PollInterval is 'x'", "Mesh__SelfPrompt__PollInterval (formerly Look) is 'x'")]
    [InlineData("Mesh:Governance:Service:CanaryPollInterval is", "Mesh:Governance:Service:CanaryPollInterval (formerly CanaryLook) is")]
    [InlineData("Mesh:Router:MaxTokens must be 1 or more.", "Mesh:Router:MaxTokens must be 1 or more.")]
    [InlineData("Mesh__Router__MaxTokens is 'x'", "Mesh__Router__MaxTokens is 'x'")]
    public void A_message_gives_both_names_of_a_renamed_setting(string message, string shown) => Assert.Equal(shown, RenamedSettings.WithOldNames(message));
}
