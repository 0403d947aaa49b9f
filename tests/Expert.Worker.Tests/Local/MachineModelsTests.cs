using Mesh.Contracts.Experts;
using Mesh.Joining;
using Mesh.Joining.Fetching;
using Mesh.Joining.Local;
using Mesh.Platform.Catalog;
using Mesh.Testing;
using Mesh.Tunnels;

namespace Expert.Worker.Tests.Local;

public sealed class MachineModelsTests : IDisposable
{
    private static readonly ExpertSpec Small = Spec("small"), Large = Spec("large"), Mine = Spec("mine");

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_replica_keeps_its_name_when_others_come_and_go_and_after_a_restart()
    {
        var models = Open(Small);
        models.SetFetched([Large, Small]);
        Assert.Equal("sam.large sam", string.Join(' ', models.Offered));
        models.SetFetched([Large]);
        Assert.Equal("sam.large", string.Join(' ', Open(Large).Offered));
    }

    [Theory, InlineData(false, "sam.mine sam"), InlineData(true, "sam")]
    public void A_pulled_model_is_offered_once_it_is_read_unless_the_mesh_adds_by_vote(bool byVote, string offered)
    {
        var models = Open(Small);
        models.Hear(known => known with { Door = known.Door! with { AddsByVote = byVote } });
        models.Keep([Mine], []);
        Assert.Single(models.Offered);
        models.NameOwn(_ => "Mine");

        Assert.Equal(offered, string.Join(' ', models.Offered));
        Assert.Equal([Small, Mine], Open(Small).Catalogue.Experts);
    }

    [Fact]
    public void The_name_of_an_own_models_file_does_not_come_back_as_an_alias()
    {
        var models = Open();
        models.Keep([ModelCatalog.FromFile(Path.Combine(_folder.Path, "Words-1.5B.gguf"))], []);
        models.NameOwn(_ => "words-1.5b");
        models.HearNames(_ => new(["same", "words-1.5b"], []));
        Assert.Equal(["same", "sam.words-1-5b"], models.Catalogue.Experts[0].Aliases);
    }

    [Fact]
    public void Models_beyond_the_meshs_limit_stay_on_the_machine()
    {
        var models = Open(Small);
        models.Keep([.. Enumerable.Range(0, 20).Select(i => Spec($"m{i}"))], []);
        models.NameOwn(id => id.Value);
        Assert.Equal((16, "sam", 21), (models.Offered.Length, models.Offered[^1].Value, models.Catalogue.Experts.Count));
    }

    [Fact]
    public void A_modelfile_of_the_home_applies_after_a_restart_without_it()
    {
        Open(Small).HearNames(_ => new(["small:1b"], [new(["small:1b"], "", 0, default) { System = "Be brief." }]));
        var spec = Assert.Single(Open(Small).Catalogue.Experts);
        Assert.Equal(("small:1b", "Be brief."), (spec.GivenName, spec.Tags[0].System));
    }

    [Fact]
    public async Task A_machine_chooses_again_when_a_download_needs_no_split_and_not_before()
    {
        var (time, offers, asked, fetched) = (new TestClock(), new Offers([], 0, 0) { Undecided = [Large.Id] }, 0, 0);
        var follower = new ModelFollower(
            Open(), _ => Task.FromResult(++asked < 5 ? offers : new([], 0, 0)), _ => Task.FromResult($"{++fetched}"), _ => { }, time);
        await follower.BeginAsync(default);
        _ = follower.RunAsync(() => true, default);
        await time.RunUntilAsync(() => asked > 8, _ => true);
        Assert.Equal(2, fetched);
    }

    [Fact]
    public void A_machine_that_follows_the_mesh_takes_a_model_beyond_its_room_only_while_a_vote_says_so()
    {
        var (models, voted) = (Open(Small), new Naming([], []) { Tuning = new(Large.Id) { Machines = ["sam"] } });
        Assert.Equal([Small.Id], Narrowed(voted with { Tuning = voted.Tuning with { Machines = ["kim"] } }, 100).Listed);
        Assert.Equal(Large.Id, OfferChoice.Of(Narrowed(voted, 10), 10, 100, _ => false)[0].Expert);
        models.SetFetched([Small, Large], id => id == Large.Id ? voted : null);
        Assert.Equal([Small.Id], Narrowed(null, 10).Listed);
        Assert.Equal([Small.Id, Large.Id], Narrowed(null, 100).Listed);

        Offers Narrowed(Naming? naming, long memory) => VotedOffers.Of(
            new([new(Small.Id, null, 0, 1, 0, 5), new(Large.Id, null, 1, 1, 0, 9) { Naming = naming }], 0, 0) { Listed = [Small.Id, Large.Id] },
            models, memory);
    }

    private static ExpertSpec Spec(string name) => new() { Id = ExpertId.Parse(name), ModelPath = $"hf:ada/models/{name}.gguf" };

    private MachineModels Open(params ExpertSpec[] fetched) => new(_folder.Path, "sam",
        Membership.Read(_folder.Path) ?? new(new(0, 5, 1)) { Door = new(true, []) { IsOwn = true } }, Catalogue.Empty, fetched, _ => { });
}
