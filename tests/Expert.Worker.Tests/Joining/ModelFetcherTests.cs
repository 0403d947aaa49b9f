using Mesh.Contracts.Experts;
using Mesh.Gateway;
using Mesh.Joining.Dialling;
using Mesh.Joining.Fetching;
using Mesh.Platform.Catalog;
using Mesh.Runner.Experts;
using Mesh.Testing.Models;
using Mesh.Tunnels;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Abstractions;

namespace Expert.Worker.Tests.Joining;

/// <summary>A machine that fetches what a gateway offers, without the network between them.</summary>
public sealed class ModelFetcherTests : IOfferSource, IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("fetch").FullName;
    private readonly List<long> _starts = [];
    private readonly ExpertOffers _gateway;
    private MeshNeeds _needs = new(false, []);
    private bool _isOwn = true;
    private Func<byte[], byte[]> _line = bytes => bytes;

    public ModelFetcherTests()
    {
        var hub = new HubModels(new ConfigurationBuilder().Build(), TextWriter.Null, TimeProvider.System, NullLogger<HubModels>.Instance);
        _gateway = new(new([Directory.CreateDirectory(Path.Combine(_folder, "mesh")).FullName]), hub, new(null));
    }

    private string Cache => Path.Combine(_folder, "machine");

    [Fact]
    public async Task What_a_machine_fetches_has_the_digest_of_the_mesh_s_expert()
    {
        Write("big-00002-of-00002.gguf", "second part");
        var spec = Spec("big-00001-of-00002") with { Adapters = [new(Write("lora.gguf", "adapter"), 0.7f)], ChatTemplate = "{{ messages }}\r\n", ContextLength = 512 };
        Need(spec);
        var fetched = Assert.Single(await FetchAsync());
        Assert.Equal((spec.Id, 512, await DigestAsync(spec)), (fetched.Id, fetched.ContextLength, await DigestAsync(fetched)));
        Assert.StartsWith(Cache, fetched.ModelPath);

        _starts.Clear();
        await FetchAsync();
        Assert.Empty(_starts);
    }

    [Fact]
    public async Task The_projector_comes_too_and_leaves_the_digest_as_it_is()
    {
        var spec = Spec("a") with { Adapters = [new(Write("lora.gguf", "adapter"))] };
        var (digest, projector) = (await DigestAsync(spec), Write("mmproj-a-F16.gguf", "no projector"));
        Need(spec);
        await FetchAsync();
        Assert.DoesNotContain("projector", File.ReadAllText(ModelFetcher.CatalogueIn(Cache)));

        File.WriteAllBytes(projector, PairingHeader.OfProjector());
        var fetched = Assert.Single(await FetchAsync());
        Assert.Equal(PairingHeader.OfProjector(), File.ReadAllBytes(fetched.ProjectorPath!));
        Assert.Equal(digest, await DigestAsync(fetched));

        File.Delete(fetched.ProjectorPath!);
        _line = bytes => new byte[bytes.Length];
        Assert.False(File.Exists(Assert.Single(await FetchAsync()).ProjectorPath));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task The_head_that_fits_comes_and_goes_with_its_model(bool sees)
    {
        var spec = Spec("a");
        File.WriteAllBytes(spec.ModelPath, PairingHeader.OfModel("gemma4", 64));
        File.WriteAllBytes(Write("mtp-larger.gguf", ""), PairingHeader.OfHead(128));
        File.WriteAllBytes(Write("mtp-renamed.gguf", ""), PairingHeader.OfHead(64));
        if (sees)
            File.WriteAllBytes(Write("mmproj-a.gguf", ""), PairingHeader.OfProjector());
        Need(spec);
        var fetched = Assert.Single(await FetchAsync());
        var head = HeadFiles.Of(fetched.ModelPath)!;
        Assert.Equal(PairingHeader.OfHead(64), File.ReadAllBytes(head));
        Assert.Equal(sees, fetched.ProjectorPath is { } projector && ProjectorFiles.IsProjector(projector));

        Need(Spec("b"));
        await FetchAsync();
        Assert.False(File.Exists(head));
    }

    [Fact]
    public async Task An_untrusted_machine_gets_the_name_of_a_projector_but_no_file()
    {
        var named = new ExpertSpec { Id = ExpertId.Parse("a"), ModelPath = "hf:ada/b/b.gguf", ProjectorPath = "hf:ada/b/mmproj.gguf" };
        var local = named with { Id = ExpertId.Parse("b"), ProjectorPath = Write("own.gguf", "") };
        File.WriteAllBytes(local.ProjectorPath, PairingHeader.OfProjector());
        _isOwn = false;
        Need(named, local);
        Assert.Equal([named.ProjectorPath, ExpertSpec.NoProjector], (await FetchAsync()).Select(spec => spec.ProjectorPath));
        Assert.Null(_gateway.PathOf(One(local.Id), isOwn: false, 0));
    }

    [Fact]
    public async Task A_model_goes_when_the_mesh_removes_it_and_stays_while_the_mesh_only_lacks_its_file()
    {
        var (lost, removed, pulled) = (Spec("a"), Spec("b"), Spec("c"));
        Need(lost, removed);
        await FetchAsync();
        File.Delete(lost.ModelPath);
        Need(pulled, lost);
        _needs = _needs with { Listed = [lost.Id, pulled.Id] };

        Assert.Equal([lost.Id, pulled.Id], (await FetchAsync()).Select(spec => spec.Id));
        Assert.Equal(["weights of a", "weights of c"], Directory.GetFiles(Cache, "*.gguf").Select(File.ReadAllText).Order());

        _needs = new(false, []) { Listed = [] };
        await Assert.ThrowsAsync<JoinRefusedException>(FetchAsync);
        Assert.Empty(Directory.GetFiles(Cache));
    }

    [Fact]
    public async Task A_download_goes_on_where_it_stopped()
    {
        Need(Spec("a"));
        _line = bytes => bytes[..Math.Min(bytes.Length, 5)];
        Assert.Equal("weights of a", File.ReadAllText(Assert.Single(await FetchAsync()).ModelPath));
        Assert.Equal([0, 5, 10], _starts);
    }

    [Fact]
    public async Task A_file_with_another_hash_is_not_kept()
    {
        Need(Spec("a"));
        _line = bytes => new byte[bytes.Length];
        Assert.Contains("does not have the hash", (await Assert.ThrowsAsync<JoinRefusedException>(() => FetchAsync())).Message);
        Assert.Empty(Directory.GetFiles(Cache));
    }

    [Fact]
    public async Task An_untrusted_machine_gets_names_of_the_hub_and_no_file_unless_the_operator_allows_it()
    {
        var (local, named) = (Spec("a"), new ExpertSpec { Id = ExpertId.Parse("b"), ModelPath = "hf:ada/b/b.gguf" });
        _isOwn = false;
        Need(local, named, named with { Id = ExpertId.Parse("c"), Adapters = [new(Write("lora.gguf", "adapter"))] });
        Assert.Equal(named.ModelPath, Assert.Single(await FetchAsync()).ModelPath);
        Assert.Equal((null, null), (_gateway.PathOf(One(local.Id), isOwn: false, 0), _gateway.Describe(One(local.Id), isOwn: false)));

        Need(local);
        Assert.Contains("Mesh__UntrustedReplicas=true", (await Assert.ThrowsAsync<JoinRefusedException>(() => FetchAsync())).Message);
        _needs = _needs with { UntrustedReplicas = true };
        Assert.Single(await FetchAsync());
    }

    [Fact]
    public void A_file_outside_the_model_roots_is_not_offered()
    {
        var outside = Spec("a") with { ModelPath = Write("../outside.gguf", "private") };
        Need(outside);
        Assert.Equal((1, null), (_gateway.List(_needs, isOwn: true).Missing, _gateway.PathOf(_needs, isOwn: true, 0)));
    }

    [Theory]
    [InlineData(1000, 1000, "a b c d")]
    [InlineData(130, 1000, "a c d")]
    [InlineData(1000, 90, "a c")]
    [InlineData(50, 1000, "d")]
    public void A_machine_takes_each_expert_that_still_fits_and_counts_shared_weights_once(long memory, long disk, string expected)
    {
        Offers offers = new([Offer("a", 0, 80, 100), Offer("b", 1, 80, 100), Offer("c", 0, 80, 90), Offer("d", 2, 15, 20)], 0, 0);
        Assert.Equal(expected, string.Join(' ', OfferChoice.Of(offers, memory, disk, _ => false).Select(offer => offer.Expert)));
    }

    [Fact]
    public void A_machine_takes_at_most_16_and_says_why_it_takes_none()
    {
        Offers offers = new([.. Enumerable.Range(0, 20).Select(i => Offer($"e{i}", i, 80, 100))], 0, 0);
        Assert.Equal(16, OfferChoice.Of(offers, 10_000, 10_000, _ => false).Count);
        Assert.Contains("memory budget is 99 bytes", Assert.Throws<JoinRefusedException>(() => OfferChoice.Of(offers, 99, 10_000, _ => false)).Message);
        Assert.Contains("80 bytes of disk space", Assert.Throws<JoinRefusedException>(() => OfferChoice.Of(offers, 100, 79, _ => false)).Message);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    Task<Offers> IOfferSource.OffersAsync(CancellationToken cancellationToken) => Task.FromResult(_gateway.List(_needs, _isOwn));

    async Task<OfferedFiles?> IOfferSource.FilesAsync(ExpertId expert, CancellationToken cancellationToken) => await _gateway.Describe(One(expert), _isOwn)!;

    async Task IOfferSource.DownloadAsync(ExpertId expert, int file, long from, long to, Func<ReadOnlyMemory<byte>, ValueTask> take, CancellationToken cancellationToken)
    {
        _starts.Add(from);
        await take(_line((await File.ReadAllBytesAsync(_gateway.PathOf(One(expert), _isOwn, file)!, cancellationToken))[(int)from..(int)to]));
    }

    private static Offer Offer(string name, int weights, long bytes, long memory) => new(ExpertId.Parse(name), null, weights, bytes, 0, memory);

    private MeshNeeds One(ExpertId expert) => _needs with { Experts = [.. _needs.Experts.Where(need => need.Spec.Id == expert)] };

    private void Need(params ExpertSpec[] specs) => _needs = new(false, [.. specs.Select(spec => new NeededExpert(spec, 100, 50))]);

    private async Task<IReadOnlyList<ExpertSpec>> FetchAsync()
    {
        var fetcher = new ModelFetcher(Cache, call => call(this), new(null), _ => { }, TextWriter.Null, TimeProvider.System);
        return ModelCatalog.Read(await fetcher.FetchAsync(1000, _ => false, default), _folder);
    }

    private Task<string> DigestAsync(ExpertSpec spec)
    {
        var expert = new HostedExpert(spec, TimeProvider.System);
        expert.Inspected(new ScriptedLoader().Inspect(spec, 0));
        return new ModelIdentities(new([_folder]), new(null)).DigestAsync(expert);
    }

    private ExpertSpec Spec(string name) => new() { Id = ExpertId.Parse(name), ModelPath = Write($"{name}.gguf", $"weights of {name}") };

    private string Write(string name, string content)
    {
        var path = Path.GetFullPath(Path.Combine(_folder, "mesh", name));
        File.WriteAllText(path, content);
        return path;
    }
}
