using System.CommandLine;
using Mesh.Governance.Operations;
using Mesh.Platform.Keys;
using Mesh.Tool.Governance.Proposals;

namespace Mesh.Tool.Governance.Changes;

/// <summary>Changes of who may ask, and how often.</summary>
internal static class ProposeSecurity
{
    public static Command Revoke(Terminal terminal)
    {
        var (key, why) = (Key(), new Option<string>("--why") { Description = "What happened to the key.", Required = true });
        var command = new Verb("revoke-api-key", "Revoke an API key name on all routers.",
            "mesh propose revoke-api-key ann --why 'it was in a public log' --reason 'found by a user'") { key, why };
        ProposalFlow.Attach(command, terminal, arguments => new RevokeApiKey(arguments.GetValue(key)!, arguments.GetValue(why)!));
        return command;
    }

    public static Command Restore(Terminal terminal)
    {
        var key = Key();
        var command = new Verb("restore-api-key", "Restore a revoked API key.", "mesh propose restore-api-key ann --reason 'she has a new one'") { key };
        ProposalFlow.Attach(command, terminal, arguments => new RestoreApiKey(arguments.GetValue(key)!));
        return command;
    }

    public static Command RateLimit(Terminal terminal)
    {
        var limit = new Argument<int>("per-minute") { Description = "Requests per minute; 0 removes the limit." };
        var key = new Option<string?>("--for") { Description = "API key name. Default: all without their own limit.", HelpName = "name" };
        var command = new Verb("rate-limit", "Set a rate limit.", "mesh propose rate-limit 60 --for ann --reason 'she asks all day'") { limit, key };
        var flow = new ProposalFlow(command, terminal);
        // --api-key is the caller's own key, as everywhere. Here it was once the name of the limited one: what can only be a name still is.
        flow.Mesh.IsNamed = arguments => arguments.GetValue(key) is null && flow.Mesh.GivenApiKey(arguments) is { } given && ApiKeyFile.IsName(given) && !given.StartsWith("sk-", StringComparison.Ordinal);
        command.Does(terminal, (arguments, cancellationToken) => flow.ProposeAsync(
            arguments, _ => Task.FromResult<Operation>(new SetRateLimit(arguments.GetValue(limit), arguments.GetValue(key) ?? (flow.Mesh.IsNamed(arguments) ? flow.Mesh.GivenApiKey(arguments) : null))), cancellationToken));
        return command;
    }

    private static Argument<string> Key() => new("key") { Description = "API key name." };
}
