using Mesh.Contracts.Experts;
using Mesh.Gateway;
using Mesh.Joining.Dialling;
using Mesh.Joining.Fetching;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Expert.Worker.Tests.Joining;

/// <summary>What a machine takes of a gateway that has too little memory for any bundled model.</summary>
public sealed class StageOffersTests : IAsyncLifetime
{
    private static readonly NeededExpert Small = new(Checkout.Spec("code"), 10, 5), Large = new(Checkout.Spec("unix"), 100, 50) { IsSplit = true };

    private WorkerApp _gateway = null!;

    [Theory, InlineData(5, null, ""), InlineData(50, null, "code"), InlineData(100, null, "unix"), InlineData(110, null, "unix code"), InlineData(110, 2, "code")]
    public void An_own_machine_takes_a_split_model_whole_before_others_and_stays_if_nothing_fits(long memory, int? stages, string expected) =>
        Assert.Equal(expected, Choose(memory, true, Small, Large with { Spec = Large.Spec with { Stages = stages } }));

    [Fact]
    public void A_machine_that_gets_no_stage_is_refused()
    {
        Assert.StartsWith("No model of the mesh fits", Assert.Throws<JoinRefusedException>(() => Choose(5, true, Small)).Message);
        Assert.Contains("stages run only on machines", Assert.Throws<JoinRefusedException>(() => Choose(5, false, Large)).Message);
    }

    [Fact]
    public void A_machine_stays_for_a_model_that_is_not_inspected_or_not_downloaded_yet()
    {
        Assert.Equal("", Choose(7_000_000, true, new NeededExpert(Large.Spec, 0, 0)));
        Assert.Equal("", Choose(5, true, new NeededExpert(Large.Spec with { ModelPath = "hf:ada/b/b.gguf" }, 0, 0)));
        Assert.Throws<JoinRefusedException>(() => Choose(5, true, new NeededExpert(Large.Spec with { Stages = 1 }, 0, 0)));
    }

    [Fact]
    public void A_host_of_stages_looks_at_the_offers_at_its_next_start()
    {
        using var folder = new TemporaryFolder();
        ServedModels.Keep(folder.Path, Small.Spec.ModelPath);
        ServedModels.Keep(folder.Path, ServedModels.None);
        Assert.Null(ServedModels.Recall(folder.Path));
    }

    public async Task InitializeAsync() => _gateway = await WorkerApp.StartAsync(null, "--Mesh:Worker:MemoryBudget=1000000");

    public async Task DisposeAsync() => await _gateway.DisposeAsync();

    private string Choose(long memory, bool isOwn, params NeededExpert[] needs) => string.Join(' ',
        OfferChoice.Of(_gateway.Services.GetRequiredService<ExpertOffers>().List(new(false, needs), isOwn), memory, long.MaxValue, _ => false).Select(offer => offer.Expert));
}
