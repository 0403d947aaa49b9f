using Mesh.Contracts.Experts;

namespace Mesh.Pools.Tests;

public sealed class ImageChoiceTests : IAsyncLifetime
{
    private static readonly ModelNeeds Images = new(ModelUse.Write) { HasImages = true };

    private ToyMesh _mesh = null!;

    [Theory]
    [InlineData("a b-sees-x c-sees-y d-sees-x", "e-sees-x", "", "b-sees-x d-sees-x")]
    [InlineData("a", "e f-sees-x", "", "f-sees-x")]
    [InlineData("a b-sees-x", "e-sees-y", "b-sees-x", "e-sees-y")]
    [InlineData("a b-sees-x", "e", "b-sees-x", "b-sees-x")]
    [InlineData("a", "e-sees-x", "e-sees-x", "a")]
    public async Task The_mixture_gives_an_image_to_experts_with_one_projector_and_prefers_trusted_ones(string family, string other, string untrusted, string writers)
    {
        var mesh = _mesh = new ToyMesh(("A", family.Split(' ')), ("B", other.Split(' '))) { Untrusted = { untrusted } };
        await mesh.ApplyAsync();
        using var lease = await mesh.Models.LeaseAsync(null, Images, default);
        Assert.Equal(writers, string.Join(' ', lease.Pool.Writers(lease.Routing.Current).Select(peer => peer.Id.Value).Order()));
        Assert.Equal((writers != "a", writers != "a"), (lease.Sees, mesh.Models.List()[0].Sees));
        using var withIds = await mesh.Models.LeaseAsync(null, Images with { KeepsFamily = true }, default);
        Assert.Same(mesh.Models.Default, withIds.Pool);
    }

    [Fact]
    public async Task A_projector_counts_from_the_first_image_on_and_others_make_room_for_it()
    {
        var mesh = _mesh = new ToyMesh(("A", ["a-sees-large"]), ("B", ["b-sees-large"]));
        await mesh.ApplyAsync();
        foreach (var (model, needs, first) in new[] { ("a", Images, ReplicaState.Ready), ("b", new(ModelUse.Write), ReplicaState.Ready), ("b", Images, ReplicaState.Inspected) })
        {
            using var lease = await mesh.Models.LeaseAsync($"{model}-sees-large", needs, default);
            await lease.LoadAsync(1, 1, default);
            Assert.Equal(first, mesh.Row("a-sees-large").State);
        }
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _mesh.StopAsync();
}
