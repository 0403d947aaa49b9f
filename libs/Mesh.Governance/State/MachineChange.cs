using Mesh.Governance.Acts;
using Mesh.Governance.Members;
using Mesh.Ledger.Entries;

namespace Mesh.Governance.State;

/// <summary>What an entry does to one machine.</summary>
/// <param name="Machine">As it is from then on; null: it is revoked.</param>
public sealed record MachineChange(string Name, Machine? Machine = null)
{
    /// <summary>Reads a committed entry. The rules were checked when it was appended, and are not checked again.</summary>
    /// <exception cref="ActRefusedException">This version does not understand the entry.</exception>
    public static IReadOnlyList<MachineChange> In(LedgerEntry entry)
    {
        entry.RequireKnownFields();
        switch (entry.Type)
        {
            case EntryTypes.Genesis:
                return [.. (entry.Read(GovernanceJson.Default.GenesisBody).Configuration.Machines ?? []).Select(machine => new MachineChange(machine.Name, machine))];
            case EntryTypes.Machine:
                var body = entry.Read(GovernanceJson.Default.MachineBody);
                return [body.Stage == Stage.Joined ? Joining(body.Note, _ => body.Own, body.MayAsk) : Revoking(body.Note)];
            case EntryTypes.Configuration when entry.Body.TryGetProperty("machine", out _):
                var version = entry.Read(GovernanceJson.Default.ConfigurationBody);
                return version.Stage switch
                {
                    Stage.Joined => [Joining(version.Machine!, name => version.Configuration.FindMachine(name)?.Own == true)],
                    Stage.Revoked => [Revoking(version.Machine!)],
                    _ => [],
                };
            default:
                return [];
        }
    }

    public MachineRoster ApplyTo(MachineRoster roster) => Machine is null ? roster.Without(Name) : roster.With(Machine);

    private static MachineChange Joining(string note, Func<string, bool> isOwn, bool mayAsk = false)
    {
        var act = SignedAct.Parse<MachineRequest>(note).Act;
        return new(act.Machine, new(act.Machine, act.Key, act.Experts, isOwn(act.Machine)) { MayAsk = mayAsk });
    }

    private static MachineChange Revoking(string note) => new(SignedAct.Parse<MachineRevocation>(note).Act.Machine);
}
