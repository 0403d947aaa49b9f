using Mesh.Governance.Http;
using Mesh.Governance.Members;
using Mesh.Ledger.Leases;

namespace Mesh.Gateway;

/// <summary>Sends model files to a machine for as long as it belongs to the mesh. Without a lease this gateway would not hear of a revocation, so it sends none then.</summary>
internal sealed class MachineDownloads(IMeshNode node)
{
    /// <summary>A machine fetches one file at a time. The second place is for its next try while a broken connection still holds the first.</summary>
    private const int MaxPerMachine = 2;

    private readonly Dictionary<string, int> _running = [];

    /// <param name="file">Writes the response.</param>
    public async Task<IResult> SendAsync(HttpContext context, Machine machine, IResult file)
    {
        var revision = node.Revision;
        if (!MaySend(machine))
            return Results.Problem("This gateway cannot confirm that the machine still belongs to the mesh.", statusCode: StatusCodes.Status503ServiceUnavailable);
        if (!TryEnter(machine.Name))
            return Results.Problem($"A machine may download at most {MaxPerMachine} files at a time.", statusCode: StatusCodes.Status429TooManyRequests);
        using var end = new CancellationTokenSource();
        var watching = WatchAsync(context, machine, revision, end.Token);
        try
        {
            await file.ExecuteAsync(context);
            return Results.Empty;
        }
        finally
        {
            await end.CancelAsync();
            await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Leave(machine.Name);
        }
    }

    private bool MaySend(Machine machine) =>
        node.Lease == LeaseState.Held && node.Configuration?.FindMachine(machine.Name) is { } now && now.Verifier.Text == machine.Verifier.Text && now.Own == machine.Own;

    private async Task WatchAsync(HttpContext context, Machine machine, long revision, CancellationToken cancellationToken)
    {
        do
            revision = await node.WaitForChangeAsync(revision, cancellationToken);
        while (MaySend(machine));
        context.Abort();
    }

    private bool TryEnter(string machine)
    {
        lock (_running)
        {
            var count = _running.GetValueOrDefault(machine);
            if (count < MaxPerMachine)
                _running[machine] = count + 1;
            return count < MaxPerMachine;
        }
    }

    private void Leave(string machine)
    {
        lock (_running)
            if (--_running[machine] == 0)
                _running.Remove(machine);
    }
}
