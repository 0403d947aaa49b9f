using System.CommandLine;
using System.Text.Json;
using Mesh.Governance.Configurations;
using Mesh.Governance.Operations;
using Mesh.Tool.Client;

namespace Mesh.Tool.Governance.Proposals;

/// <summary><c>--pool</c>: the pool that a command is about, by one of its models or by its hash.</summary>
internal sealed class PoolOption
{
    private const int LeastPrefix = 8;

    private readonly Option<string?> _pool = new("--pool") { Description = "A model of the pool, or the pool's hash. Default: the pool of mesh.", HelpName = "model" };

    public PoolOption(Command command) => command.Options.Add(_pool);

    /// <summary>The operation for the pool that was named. The default pool has a section of its own, so it is named only where it must be.</summary>
    public async Task<Operation> ApplyAsync(PoolOperation operation, ProposalContext context)
    {
        var pool = await FindAsync(context.Arguments, context.Client, context.Cancellation)
            ?? (context.Configuration.Pools is null ? null : (await RouterPools.ListAsync(context.Client, context.Cancellation)).FirstOrDefault(one => one.Default));
        return pool is not null && (!pool.Default || UndoesOwn(operation, context.Configuration, pool.Family)) ? operation with { Pool = pool.Family } : operation;
    }

    /// <summary>Whether it takes back what was decided for the family before that became the default one.</summary>
    private static bool UndoesOwn(PoolOperation operation, MeshConfiguration all, string family) => all.Pools?.GetValueOrDefault(family) is { } own && operation switch
    {
        SetGate { Hash: null } => all.Routing.Gate is null && own.Gate is not null,
        SetLearning { Method: null } => all.Routing.Learning?.Method is null && own.Learning?.Method is not null,
        CountFeedback again => own.Learning?.Ignored?.Any(period => period.From <= again.Until && again.From <= period.Until) == true,
        _ => false,
    };

    /// <returns>Null: the option was not given.</returns>
    /// <exception cref="ToolException">The mesh has no such pool.</exception>
    public async Task<PoolAnswer?> FindAsync(ParseResult arguments, GovernanceClient client, CancellationToken cancellationToken)
    {
        if (arguments.GetValue(_pool) is not { } name)
            return null;
        if (name.Trim('.', ' ').Length == 0)
            throw ToolException.Usage("--pool needs the name of a model. `mesh status` lists the pools.");
        var pools = await RouterPools.ListAsync(client, cancellationToken);
        var byHash = pools.Where(pool => name.Length >= LeastPrefix && pool.Family.StartsWith(name, StringComparison.Ordinal)).ToArray();
        if ((pools.FirstOrDefault(pool => pool.Experts.Contains(name)) ?? (byHash is [var only] ? only : null)) is { } known)
            return known;
        // Only the router knows its names and aliases.
        var model = await client.FindBytesAsync($"mesh/pool?model={Uri.EscapeDataString(name)}", cancellationToken);
        var family = model is null ? null : JsonElement.Parse(model).GetProperty("family").GetString();
        return pools.FirstOrDefault(pool => pool.Family == family)
            ?? throw ToolException.Usage($"There is no model or pool '{Plain.Of(name)}' that can answer. `mesh status` lists the pools.");
    }
}
