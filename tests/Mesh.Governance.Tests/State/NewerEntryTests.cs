using System.Text;
using System.Text.Json;
using Mesh.Governance.Acts;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using Mesh.Ledger.Entries;
using Mesh.Ledger.Signing;
using static Mesh.Governance.Tests.People;

namespace Mesh.Governance.Tests.State;

public sealed class NewerEntryTests
{
    private readonly Chronicle _ledger = new();

    [Theory]
    [InlineData("\"mesh\":", "\"later\":1,\"mesh\":", "the field 'later'")]
    [InlineData("\"kind\":", "\"later\":1,\"kind\":", "the field 'later'")]
    [InlineData("set_ensemble", "set_weather", "the kind 'set_weather'")]
    [InlineData("\"k\":", "\"warmth\":", "the setting 'warmth'")]
    [InlineData("/v1", "/v2", "version 2 of mesh-proposal")]
    public void A_signed_act_with_something_unknown_says_what_and_a_forged_one_does_not(string known, string later, string unknown)
    {
        var text = SignedAct.TextOf(_ledger.Draft(Ben, new SetEnsemble(new() { ["k"] = 3 }))).Replace(known, later);
        Assert.Equal(unknown, Refusal(Proposal(text, Ben)).Unknown);
        var forged = Refusal(Proposal(text, Key("ben", 1)));
        Assert.Equal((ActCode.WrongSignature, null), (forged.Code, forged.Unknown));
    }

    [Theory]
    [InlineData("\"k\":3", "\"k\":\"three\""), InlineData("\"mesh\":\"test\",", ""), InlineData("mesh-proposal", "mesh-vote"), InlineData("{", "[")]
    public void What_is_only_wrong_is_not_unknown(string right, string wrong) =>
        Assert.Null(Refusal(Proposal(SignedAct.TextOf(_ledger.Draft(Ben, new SetEnsemble(new() { ["k"] = 3 }))).Replace(right, wrong), Ben)).Unknown);

    [Theory]
    [InlineData("weather", "{}", "the entry type 'weather'")]
    [InlineData("decision", """{"outcome":"postponed","proposal":"a"}""", "the value 'postponed'")]
    [InlineData("decision", """{"outcome":"approved","proposal":"a","why":1}""", "the field 'why'")]
    [InlineData("decision", """{"outcome":7,"proposal":"a"}""", null)]
    public void So_it_is_with_types_and_bodies(string type, string body, string? unknown) => Assert.Equal(unknown, Refusal(new(type, "id", JsonElement.Parse(body))).Unknown);

    [Fact]
    public void An_entry_with_a_field_more_is_applied_by_nobody()
    {
        var entry = LedgerEntry.Parse(Encoding.UTF8.GetBytes(_ledger.Entries[0].ToString()[..^1] + ",\"zone\":1}"));
        Assert.NotNull(Assert.Throws<ActRefusedException>(() => GovernanceState.Empty.Reduce(entry)).Unknown);
        Assert.NotNull(Assert.Throws<ActRefusedException>(() => MachineChange.In(entry)).Unknown);
    }

    private ActRefusedException Refusal(EntryDraft draft) => Assert.Throws<ActRefusedException>(() => _ledger.Append(draft));

    private static EntryDraft Proposal(string text, SigningKey signer) =>
        new(EntryTypes.Proposal, "proposal/a", JsonSerializer.SerializeToElement(new { note = SignedNote.Sign(text, signer).ToString(), hash = "a", tier = "deploy_minor" }));
}
