using System.Text.Json;
using Mesh.Governance;
using Mesh.Governance.Operations;
using Mesh.Tool.Client;

namespace Mesh.Tool.Governance.Proposals;

/// <param name="Ids">With those of the users who were joined to this one.</param>
/// <param name="Credentials">The names of their keys, machines and sign-ins.</param>
internal sealed record Grantee(string Id, string Name, string[] Ids, string[] Credentials);

/// <summary>The users whom grants name. The ledger has only ids, and that of a company's sign-in has no name in it.</summary>
internal static class Grantees
{
    /// <exception cref="ToolException">The caller is no admin.</exception>
    public static async Task<Grantee[]> ReadAsync(GovernanceClient router, CancellationToken cancellationToken) =>
    [
        .. (await router.GetAsync("mesh/users", cancellationToken)).GetProperty("data").EnumerateArray().Select(user => new Grantee(
            $"{user.GetProperty("id")}", $"{user.GetProperty("name")}", [.. user.GetProperty("ids").EnumerateArray().Select(id => $"{id}")],
            [.. user.GetProperty("credentials").EnumerateArray().Select(one => $"{one.GetProperty("name")}")])),
    ];

    /// <returns>Empty if the router does not tell.</returns>
    public static async Task<Grantee[]> TryReadAsync(GovernanceClient router, CancellationToken cancellationToken)
    {
        try
        {
            return await ReadAsync(router, cancellationToken);
        }
        catch (ToolException)
        {
            return [];
        }
    }

    /// <returns>Null: the operation is not about grants.</returns>
    public static async Task<string?> DescribeAsync(GovernanceClient router, Operation? operation, CancellationToken cancellationToken) =>
        operation is not GrantOperation grant ? null
        : GrantChanges.InWords(grant, (await TryReadAsync(router, cancellationToken)).ToDictionary(user => user.Id, user => user.Name)) + ".";

    /// <inheritdoc cref="DescribeAsync(GovernanceClient, Operation?, CancellationToken)"/>
    public static Task<string?> DescribeAsync(GovernanceClient router, ProposalAnswer proposal, CancellationToken cancellationToken) => DescribeAsync(
        router, proposal.Kind is "grant_tools" or "revoke_tools" ? proposal.Operation.Deserialize(GovernanceJson.Default.Operation) : null, cancellationToken);
}
