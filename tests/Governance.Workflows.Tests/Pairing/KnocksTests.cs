using Governance.Workflows.Pairing;
using Mesh.Governance.Acts;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Joining;
using Microsoft.Extensions.Time.Testing;

namespace Governance.Workflows.Tests.Pairing;

public sealed class KnocksTests
{
    private const string Authority = "authority";
    private readonly FakeTimeProvider _time = new();
    private readonly Knocks _knocks;

    public KnocksTests() => _knocks = new(_time);

    [Fact]
    public void Digits_appear_once_and_only_for_the_nonce_that_was_committed_to()
    {
        var knock = Of("a", "sam");
        var nonce = _knocks.Begin(knock);
        Assert.Throws<ActRefusedException>(() => _knocks.Reveal(knock with { Nonce = PairingDigits.NewNonce() }, Authority));
        Assert.Empty(_knocks.Waiting);
        Assert.Equal(PairingDigits.Of("lab", Authority, "sam", knock.Key, knock.Nonce!, nonce), _knocks.Reveal(knock, Authority).New!.Digits);
        Assert.Null(_knocks.Reveal(knock, Authority).New);
    }

    [Fact]
    public void Every_part_changes_the_digits() => Assert.Distinct(
        from changed in Enumerable.Range(0, 7)
        let parts = Enumerable.Range(0, 6).Select(part => part == changed ? "b" : "a").ToArray()
        select PairingDigits.Of(parts[0], parts[1], parts[2], parts[3], parts[4], parts[5]));

    [Fact]
    public void A_knock_expires_and_sooner_without_its_nonce()
    {
        var (shown, silent) = (Show("a", "sam"), Of("b", "kim"));
        _knocks.Begin(silent);
        _time.Advance(Knocks.RevealTimeout);
        Assert.Throws<ActRefusedException>(() => _knocks.Reveal(silent, Authority));
        Assert.Single(_knocks.Waiting);
        _time.Advance(PairingDigits.Validity - Knocks.RevealTimeout);
        Assert.Empty(_knocks.Waiting);
        Assert.Contains("expired", Assert.Throws<ActRefusedException>(() => _knocks.Reveal(shown, Authority)).Message);
    }

    [Fact]
    public void One_address_cannot_fill_the_list()
    {
        for (var count = 0; count < Knocks.MaxOpenOfAddress; count++)
            Show("a", $"m{count}");
        AssertLimited("a");
        Show("b", "sam");
    }

    [Fact]
    public void A_machine_that_starts_over_replaces_its_knock_a_few_times_a_minute()
    {
        for (var count = 0; count < Knocks.MaxPerMinuteOfAddress; count++)
            Assert.Equal(Show("a", "sam").Key, Assert.Single(_knocks.Waiting).Key);
        AssertLimited("a");
        _time.Advance(TimeSpan.FromMinutes(1));
        Show("a", "sam");
    }

    [Fact]
    public void Guesses_from_many_addresses_count_although_they_reveal_nothing()
    {
        for (var count = 0; count < Knocks.MaxPerMinute; count++)
            _knocks.Begin(Of($"{count}", "sam"));
        _time.Advance(Knocks.RevealTimeout);
        AssertLimited("a");
    }

    [Fact]
    public void The_list_is_bounded_until_an_admin_answers()
    {
        for (var count = 0; count < Knocks.MaxOpen; count++, _time.Advance(TimeSpan.FromSeconds(5)))
            Show($"{count}", "sam");
        AssertLimited("a");
        Assert.True(_knocks.Refuse(_knocks.Waiting[0].Id, "No."));
        Show("a", "sam");
    }

    [Fact]
    public void An_invitation_confirms_only_the_knock_with_its_key()
    {
        var (real, other) = (Show("a", "sam"), Show("b", "sam"));
        _knocks.Confirm(key => key == real.Key ? "hash" : null);
        Assert.Equal(("hash", null), (_knocks.Reveal(real, Authority).Answer.Invitation, _knocks.Reveal(other, Authority).Answer.Invitation));
        Assert.False(_knocks.Refuse(real.Commitment, "Too late."));
    }

    private void AssertLimited(string from) => Assert.Equal(429, Assert.Throws<NodeRefusedException>(() => Show(from, "sam")).Status);

    private Knock Show(string from, string machine)
    {
        var knock = Of(from, machine);
        _knocks.Begin(knock);
        _knocks.Reveal(knock, Authority);
        return knock;
    }

    private static Knock Of(string from, string machine)
    {
        var (key, nonce) = (PairingDigits.NewNonce(), PairingDigits.NewNonce());
        return new("lab", "worker-1", from, machine, key, PairingDigits.CommitmentOf(machine, key, nonce), nonce);
    }
}
