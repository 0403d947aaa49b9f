using System.Security.Cryptography;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http.Nodes;
using Mesh.Governance.Members;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Mesh.Governance.Http.Fleets;

/// <summary>Keeps one long poll open to each witness. Each question is also the replica's report, which governance records.</summary>
internal sealed partial class WitnessFollower(GovernedNode node, WitnessCalls calls, IServiceProvider services, TimeProvider clock, ILogger<WitnessFollower> log)
    : BackgroundService
{
    /// <summary>Leaves room for the signatures in a note.</summary>
    private const int MaxReportLength = 48 << 10;

    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(100), MaxPause = TimeSpan.FromSeconds(1);
    private readonly string _run = RandomNumberGenerator.GetHexString(32, lowercase: true);
    private readonly WitnessAnswers _answers = new(node);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var polls = new Dictionary<(string Name, Uri Url), (CancellationTokenSource Stop, Task Loop)>();
        try
        {
            while (true)
            {
                var revision = node.Revision;
                var wanted = node.Configuration is { } configuration ? calls.Addresses(configuration, withUnknown: !_answers.HasJoined).ToArray() : [];
                foreach (var gone in polls.Keys.Except(wanted).ToArray())
                    await EndAsync(gone);
                foreach (var witness in wanted.Except(polls.Keys).ToArray())
                {
                    var stop = new CancellationTokenSource();
                    polls[witness] = (stop, Task.Run(() => FollowAsync(witness.Name, witness.Url, stop.Token), CancellationToken.None));
                }
                await node.WaitForChangeAsync(revision, stoppingToken);
            }
        }
        finally
        {
            foreach (var witness in polls.Keys.ToArray())
                await EndAsync(witness);
        }

        async Task EndAsync((string, Uri) witness)
        {
            polls.Remove(witness, out var poll);
            await poll.Stop.CancelAsync();
            await poll.Loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            poll.Stop.Dispose();
        }
    }

    private async Task FollowAsync(string name, Uri url, CancellationToken cancellationToken)
    {
        var (pause, isAway) = (MinPause, false);
        FleetNews? last = null;
        while (true)
        {
            try
            {
                var version = node.Configuration!.Version;
                last = await AskAsync(name, url, last, cancellationToken);
                isAway = false;
                if (last is { Listed: true } || node.Configuration!.Version > version)
                {
                    pause = MinPause;
                    continue;
                }
            }
            catch (Exception fault) when (!cancellationToken.IsCancellationRequested)
            {
                if (!isAway && IsWitness(name))
                    LogAway(name, url, fault.Message);
                (last, isAway) = (null, true);
            }
            await Task.Delay(pause, clock, cancellationToken);
            pause = pause * 2 < MaxPause ? pause * 2 : MaxPause;
        }
    }

    /// <returns>Null: there is no key to ask with, or the answer is no witness's.</returns>
    private async Task<FleetNews?> AskAsync(string name, Uri url, FleetNews? last, CancellationToken cancellationToken)
    {
        var question = QuestionFor(name, last);
        if (node.SignForWitnesses(question) is not { } note)
            return null;
        if (_answers.Take(name, question, await calls.FollowAsync(url, note.ToString(), cancellationToken)) is not { } news)
            return IsWitness(name) ? throw new InvalidDataException("The answer is not signed with that witness's key.") : null;
        // A halt that came while no witness could be reached must not end with this process.
        foreach (var halt in _answers.MissingAt(name))
            await calls.TellAsync(url, halt, isHalt: true, cancellationToken);
        try
        {
            if (news.Page is { } page)
                node.Read(page);
        }
        catch (NodeRefusedException)
        {
            // It comes again with the next head, and the node warns if entries stay missing.
        }
        return news;
    }

    private string QuestionFor(string witness, FleetNews? last)
    {
        var configuration = node.Configuration!;
        var report = new ReplicaReport(configuration.Mesh, node.Name, _run, clock.GetUtcNow().ToUnixTimeMilliseconds(), configuration.Version)
        {
            Seen = last?.Tag,
            SeenOrders = _answers.HasOrdersOf(witness) ? last?.OrdersTag : null,
        };
        if (!configuration.Nodes.Any(n => n.Name == witness && n.Kind == NodeKind.Governance))
            return report.ToText();
        var status = node.Status(configuration.Canary is null ? null : services.GetService<ICanaryReport>(), services.GetService<IAppliedVersion>());
        report = report with { Applied = status.Applied, Halted = status.Halted, Entries = status.Entries };
        return (report with { Canary = status.Canary }).ToText() is { Length: <= MaxReportLength } whole ? whole : report.ToText();
    }

    private bool IsWitness(string name) => node.Configuration!.Nodes.Any(n => n.Name == name);

    [LoggerMessage(LogLevel.Warning, "Cannot follow the witness {Witness} at {Url}; retrying: {Fault}")]
    private partial void LogAway(string witness, Uri url, string fault);
}
