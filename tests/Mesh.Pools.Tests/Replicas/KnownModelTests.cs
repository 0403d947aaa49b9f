using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Pools.Experts;
using Mesh.Pools.Replicas;

namespace Mesh.Pools.Tests.Replicas;

public sealed class KnownModelTests
{
    private const string Missing = "The file '/new/smol.gguf' does not exist.";

    private static readonly ExpertId Smol = ExpertId.Parse("smol"), Sam = ExpertId.Parse("sam"), Eve = ExpertId.Parse("eve");

    /// <summary>From a time when the home had the file, and the laptop a copy.</summary>
    private readonly Dictionary<ExpertId, KnownModel> _known = Learn([], Held("stamp") with { Digest = "right" }, OnMachine(Sam, "right"));

    [Fact]
    public void A_trusted_machine_with_the_same_files_answers_for_a_model_that_the_home_has_lost()
    {
        var groups = Group(Refused(Missing), OnMachine(Sam, "right"));
        Assert.Equal([Smol, Sam], groups.ServingReplicasOf(Smol));
        Assert.Equal("right", groups.Lost[Smol]);
    }

    [Theory]
    [InlineData("other", Missing, "/new/smol.gguf")]
    [InlineData("right", "Its architecture is not supported.", "/new/smol.gguf")]
    [InlineData("right", "The file '/new/large.gguf' does not exist.", "/new/large.gguf")]
    public void Other_bytes_do_not_take_the_name_and_neither_do_those_of_a_replaced_model(string digest, string reason, string path) =>
        Assert.Equal([Smol], Group(Refused(reason, path), OnMachine(Sam, digest)).ServingReplicasOf(Smol));

    [Fact]
    public void An_untrusted_machine_never_answers_for_a_lost_model()
    {
        var eve = OnMachine(Eve, "right", isOwn: false);
        Assert.Equal([Smol], Group(Refused(Missing), eve).ServingReplicasOf(Smol));
        Assert.Equal([Smol, Sam], Group(Refused(Missing), eve, OnMachine(Sam, "right")).ServingReplicasOf(Smol));
        Assert.DoesNotContain(Eve, Learn(_known, Held("stamp") with { Digest = "right" }, eve).Keys);
    }

    [Fact]
    public void A_digest_is_kept_until_the_file_changes()
    {
        Assert.Equal("right", Learn(_known, Refused(Missing))[Smol].Digest);
        Assert.Equal("right", Learn(_known, Held("stamp"))[Smol].Digest);
        Assert.DoesNotContain(Smol, Learn(_known, Held("another")).Keys);
    }

    [Fact]
    public void A_machine_that_is_away_stays_a_replica_until_it_tells_other_files()
    {
        Assert.Equal([Smol], Group(Held("stamp"), OnMachine(Sam, "right") with { Card = null, State = ReplicaState.Away }).Experts);
        Assert.Equal([Smol, Sam], Group(Held("stamp") with { Digest = "right" }, OnMachine(Sam, "other")).Experts);
    }

    [Fact]
    public void The_stored_experts_of_an_earlier_release_are_read_and_written_unchanged()
    {
        const string Old = """{"specs":[],"offline":[],"removed":["code"]}""";
        var stored = JsonSerializer.Deserialize<StoredExperts>(Old, JsonSerializerOptions.Web)!;
        Assert.Equal(Old, JsonSerializer.Serialize(stored, JsonSerializerOptions.Web));
        Assert.Equal([Sam], (stored with { Known = [.. _known.Values] }).Without(Smol).Known!.Select(known => known.Id));
    }

    private ReplicaGroups Group(params Replica[] rows) => new(rows, sharesOwn: true, new(), known: _known);

    private static Dictionary<ExpertId, KnownModel> Learn(Dictionary<ExpertId, KnownModel> before, params Replica[] rows) =>
        KnownModel.After(rows, new(rows, sharesOwn: true, new(), known: before), before).ToDictionary(known => known.Id);

    private static Replica Held(string stamp) => new(new() { Id = Smol, ModelPath = "/old/smol.gguf" }) { Card = CardOf(stamp), State = ReplicaState.Ready };

    private static Replica Refused(string reason, string path = "/new/smol.gguf") => new(new() { Id = Smol, ModelPath = path })
    {
        State = ReplicaState.Refused,
        Observed = new() { Id = Smol, State = ExpertState.Refused, Reason = reason },
    };

    private static Replica OnMachine(ExpertId name, string digest, bool isOwn = true) => new(new() { Id = name, ModelPath = $"machine:{name}" })
    {
        Card = CardOf("its own") with { Digest = digest },
        State = ReplicaState.Ready,
        Standing = new() { IsOwn = isOwn },
    };

    private static ModelCard CardOf(string stamp) => new()
    {
        Name = "smol",
        ModelPath = "",
        TokenizerFingerprint = "tokens",
        VocabularySize = 100,
        ContextLength = 64,
        Parameters = 1000,
        MemoryBytes = 1000,
        TokensPerSecond = 0,
        PromptTokensPerSecond = 0,
        Weights = new(stamp, 1000, default, "llama", ""),
    };
}
