using Mesh.Contracts.Experts;
using Mesh.Governance.Operations;
using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace Mesh.EndToEnd.Tests.OldData;

/// <summary>
/// Whole data folders that a mesh of format 1 (commit 18e98d4) left on either sidecar, opened on the other one: unix was taken offline, lexicon is in quarantine, and callers may ask
/// 1000 times a minute.
/// </summary>
public sealed class FirstFormatTests
{
    [SkippableFact, Trait("Suite", "Full")]
    public Task A_data_folder_of_format_1_goes_on_and_is_governed_on_the_embedded_sidecar() => GoesOnAsync("daprd", "embedded");

    [SkippableFact, Trait("Suite", "Full")]
    public Task A_data_folder_of_format_1_goes_on_and_is_governed_on_daprd() => GoesOnAsync("embedded", "daprd");

    private static async Task GoesOnAsync(string writtenOn, string openedOn)
    {
        Skip.If(openedOn == "daprd" && DaprPrograms.Missing is not null, DaprPrograms.Missing);
        using var data = new TemporaryFolder();
        await OldArchive.UnpackAsync($"format-1-{writtenOn}", data.Path);
        await MeshRun.RunAsync(data.Path, openedOn, async (router, people) =>
        {
            Assert.Equal("offline", (await router.ExpertsAsync()).Single(e => e.Id == "unix").State);
            var configuration = await people.ConfigurationAsync();
            Assert.Equal((3, 1000), (configuration.Version, configuration.Security?.RateLimit));
            Assert.Contains(ExpertId.Parse("lexicon"), configuration.Routing.Experts.Quarantined);

            var change = await people.ProposeAsync("ada", new SetRateLimit(2000));
            await people.ApproveAsync(change, "ben", "cleo");
            Assert.Equal("promoted", await people.OverAsync(change));
            Assert.Equal(2000, (await people.ConfigurationAsync()).Security?.RateLimit);
            Assert.Contains("42", await router.AskAsync("What is 17 + 25?", "arithmetic"));
            await people.VerifyLedgerAsync();
        });
    }
}
