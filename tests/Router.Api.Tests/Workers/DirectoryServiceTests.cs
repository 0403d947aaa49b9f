using Mesh.Contracts.Experts;
using Mesh.Testing;
using Router.Api.Tests.Features.Governance;

namespace Router.Api.Tests.Workers;

public sealed class DirectoryServiceTests
{
    [Theory, InlineData(true), InlineData(false)]
    public async Task A_voted_setting_holds_from_the_start_in_either_stored_form(bool isInVoted)
    {
        var tuning = new ModelTuning(ExpertId.Parse("code")) { ContextLength = 128 };
        var before = Configurations.Of(1) with { Voted = isInVoted ? new() : null };
        await using var worker = await WorkerHost.StartAsync(new InstantLoader());

        await using var host = await DirectoryHost.StartAsync(
            worker, Checkout.Model("code"), configuration: before.WithModels([tuning], before.EnsembleVoters));

        Assert.Equal(128, host.Directory.SpecOf(tuning.Expert)!.ContextLength);
    }
}
