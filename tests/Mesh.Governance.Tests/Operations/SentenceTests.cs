using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Operations;

namespace Mesh.Governance.Tests.Operations;

public sealed class SentenceTests
{
    private const string Hash = "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb";

    [Theory]
    [InlineData("'set_rate_limit','per_minute':1",
        "The rate limit of every caller is set to 1 a minute.", "The rate limit of every caller goes back from 1 a minute to the default.")]
    [InlineData("'set_rate_limit','per_minute':5,'key':'ann.b'", "The rate limit of the API key ann.b is set to 5 a minute.",
        "The rate limit of the API key ann.b goes back from 5 a minute to the default.")]
    [InlineData("'revoke_api_key','key':'ann','why':'x'", "The API key ann is revoked.", "The API key ann works again.")]
    [InlineData("'revoke_api_key','key':'name','why':'x'", "The API key name is revoked.", "The API key name works again.")]
    [InlineData("'quarantine_expert','expert':'sam.code','why':'x'",
        "The model sam.code is quarantined and stops answering.", "The model sam.code leaves quarantine and answers again.")]
    [InlineData("'remove_expert','expert':'code'", "The model code is removed.", "The model code is no longer removed.")]
    [InlineData("'set_replicas','expert':'code','replicas':2",
        "The number of replicas of code is set to 2.", "The number of replicas of code goes back from 2 to the default.")]
    [InlineData("'set_examples','expert':'code','examples':[]", "The list of example questions of code is set to none.",
        "The list of example questions of code goes back from none to the default.")]
    [InlineData("'admit_expert','spec':{'id':'heron','model_path':'/m/h.gguf','adapters':[],'gpu_layers':10000}",
        "The model heron is added from /m/h.gguf; adapters: none; gpu layers: 10000.", "The model heron, from /m/h.gguf, is no longer admitted.")]
    [InlineData("'set_ensemble','ensemble':{'k':2}", "The setting \"Experts per token (K)\" is set to 2.",
        "The setting \"Experts per token (K)\" goes back from 2 to the default.")]
    [InlineData($"'set_phase','phase':1,'pool':'{Hash}'",
        "In the pool bbbbbbbbbbbb: The phase is set to 1.", "In the pool bbbbbbbbbbbb: The phase goes back from 1 to the default.")]
    [InlineData("'set_learning','method':'off'", "The learning method is set to off.", "The learning method goes back from off to the default.")]
    [InlineData("'ignore_feedback','from':0,'until':60",
        "Feedback is ignored 1970-01-01 00:00 UTC to 1970-01-01 00:01 UTC. Before: at no time.",
        "Feedback is ignored at no time. Before: 1970-01-01 00:00 UTC to 1970-01-01 00:01 UTC.")]
    [InlineData("'expel_from_pool','member':'lab','why':'x'", "lab is expelled from the shared model.", "lab is readmitted to the shared model.")]
    [InlineData("'tune_models','models':[{'expert':'code','keep_alive_seconds':-1}]",
        "The keep-alive of code is set to no limit.", "The keep-alive of code goes back from no limit to the default.")]
    [InlineData("'tune_models','models':[{'expert':'code','machines':['a','b']}]",
        "The choice of machines for code is set to a, b.", "The choice of machines for code goes back from a, b to the default.")]
    [InlineData("'set_voters','experts':['code']",
        "The model code becomes one of the chosen voters of mesh.", "The model code is no longer one of the chosen voters of mesh.")]
    [InlineData($"'share_memories','hashes':['{Hash}']",
        "The memory bbbbbbbbbbbb is shared with everybody.", "The memory bbbbbbbbbbbb is no longer shared.")]
    [InlineData("'grant_tools','server':'files','users':['*']",
        "The MCP server files is granted to every user.", "The MCP server files is taken from every user.")]
    [InlineData($"'promote_value','hash':'{Hash}','purpose':'mail','until':60,'why':'x'",
        "The text bbbbbbbbbbbb is trusted for mail until 1970-01-01 00:01 UTC.", "The text bbbbbbbbbbbb is no longer trusted for mail.")]
    [InlineData("'set_alone','allowed':false", "Own machines may not answer alone while they cannot reach the home.",
        "The vote on answering alone no longer holds.")]
    public void A_change_and_its_undoing_are_one_sentence_each(string operation, string done, string undone)
    {
        var change = Change.Of(JsonSerializer.Deserialize($"{{'kind':{operation}}}".Replace('\'', '"'), GovernanceJson.Default.Operation)!,
            People.Configuration);
        Assert.Equal([done], Sentences(change.Before, change.After));
        Assert.Equal([undone], Sentences(change.After, change.Before));
    }

    [Fact]
    public void Members_and_the_policy_are_told_in_words()
    {
        var before = People.Configuration;
        var after = Change.Of(new RevokeMember("gil"), before).After;
        Assert.Equal(["gil is no longer a member."], Sentences(before, after));
        Assert.StartsWith("gil becomes a member; key: gil+", Assert.Single(Sentences(after, before)));
        Assert.Equal(["The policy's rule \"signed artifacts\" changes from no to yes."],
            Sentences(before, before with { Policy = before.Policy with { SignedArtifacts = true } }));
    }

    [Fact]
    public void A_limit_on_every_caller_affects_everybody()
    {
        var reach = Change.Of(new SetRateLimit(1), People.Configuration).BlastRadius;
        Assert.Equal(1, reach.SessionsShare);
        Assert.StartsWith("Everybody", reach.Text);
    }

    [Fact]
    public void No_router_is_asked_about_what_the_ledger_knows_or_a_vote_takes_back()
    {
        var away = ExpertId.Parse("sam.code");
        var now = People.Configuration with { Machines = [new("sam", "key", [away], Own: true)] };
        Assert.Equal([new NamedThing(ThingKind.Model, "sam.code")], NamedThing.In(new QuarantineExpert(away, "x"), People.Configuration));
        Assert.All<Operation>(
            [new QuarantineExpert(away, "x"), new TuneModels([new(away) { Machines = ["sam"] }]), new TuneModels([new(ExpertId.Parse("gone"))]),
                new SetRateLimit(0, "gone"), new SetRateLimit(5), new SetVoters([]) { Ensemble = "gone" }, new RevokeTools("gone", ["*"])],
            operation => Assert.Empty(NamedThing.In(operation, now)));
    }

    private static IEnumerable<string> Sentences(MeshConfiguration before, MeshConfiguration after) =>
        FieldChange.Between(before, after).SelectMany(change => change.Sentences);
}
