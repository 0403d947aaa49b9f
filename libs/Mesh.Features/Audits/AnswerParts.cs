using System.Runtime.CompilerServices;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Labels;
using Mesh.Contracts.Timing;
using Mesh.Ensemble.Experts;
using Mesh.Governance.Acts;
using Mesh.Pools.Experts;
using Mesh.Pools.Replicas;
using Mesh.Pools.Retries;

namespace Mesh.Features.Audits;

/// <summary>Who had a part in an answer, and what each says to compute with.</summary>
public sealed class AnswerParts(TimeProvider time, IRunners? runners = null)
{
    private const int MaxNameCharacters = 128;

    /// <summary>An answer waits so long for the hash of a model; then its receipt goes without.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>A replica whose connection has ended may only have moved. Most are dead, so it gets no more than this.</summary>
    private static readonly TimeSpan LastChance = TimeSpan.FromMilliseconds(500);

    /// <summary>A peer lasts as long as its connection, and has one model.</summary>
    private readonly ConditionalWeakTable<ExpertPeer, string> _models = [];

    /// <summary>Those of untrusted machines first, because a statement may lack room for all; then most weight first.</summary>
    /// <param name="weights">Of every replica that was given the text. One that reconnected is in it twice.</param>
    public static AnswerMachine[] MachinesOf(IReadOnlyDictionary<ExpertPeer, double> weights)
    {
        var sum = weights.Values.Sum();
        return [.. weights
            .GroupBy(w => new AnswerMachine(w.Key.Replica.Name, w.Key.Id, w.Key.IsUntrusted, 0, Cut(w.Key.Host)), w => w.Value)
            .Select(same => same.Key with { Share = ShareOf(same.Sum(), sum) })
            .OrderByDescending(m => m.Untrusted).ThenByDescending(m => m.Share).ThenBy(m => m.Replica.Value, StringComparer.Ordinal)];
    }

    /// <summary>The joined machines that had a stage of these replicas during an answer. The weight stays with the worker, so the shares still add up to 1.</summary>
    /// <param name="began">The answer's timestamp.</param>
    public async Task<AnswerMachine[]> StagesOfAsync(IEnumerable<ExpertPeer> replicas, long began, CancellationToken cancellationToken)
    {
        var machines = new List<AnswerMachine>();
        foreach (var replica in replicas.Where(replica => replica.Card.IsSplit))
        {
            var fresh = await ChainAsync(replica, cancellationToken);
            // A model that was loaded anew does not know the chain before.
            var earlier = fresh is null || replica.Channel is IExpertConnection { Closed.IsCompleted: true } ? replica.Chain : null;
            machines.AddRange(HostsOf(fresh).Concat(HostsOf(earlier)).Select(host => new AnswerMachine(replica.Replica.Name, replica.Id, Untrusted: false, 0, Cut(host))));
        }
        return [.. machines.Distinct()];

        IEnumerable<string> HostsOf(Chain? chain) => chain is null ? [] : chain.Stages.Where(stage => stage.IsJoined).Select(stage => stage.Host)
            .Concat(chain.Former.Where(former => former.Ago <= time.GetElapsedTime(began)).Select(former => former.Host));
    }

    /// <summary>The experts, most weight first.</summary>
    public async Task<AnswerPart[]> OfAsync(IReadOnlyDictionary<ExpertPeer, double> weights, CancellationToken cancellationToken)
    {
        var sum = weights.Values.Sum();
        var experts = weights.Where(w => w.Value > 0).OrderByDescending(w => w.Value).GroupBy(w => w.Key.Id)
            .OrderByDescending(replicas => replicas.Sum(w => w.Value)).Take(AnswerStatement.MostExperts);
        return await Task.WhenAll(experts.Select(async replicas =>
            replicas.First().Key.Card.IsOnServer
                ? new AnswerPart(replicas.Key, ShareOf(replicas.Sum(w => w.Value), sum), Unaudited: true)
                : new AnswerPart(replicas.Key, ShareOf(replicas.Sum(w => w.Value), sum), await ModelAsync(replicas.Select(w => w.Key), cancellationToken))));
    }

    /// <summary>From its runner, since a stage may have been replaced after the table's last report. Null: it does not tell.</summary>
    private async Task<Chain?> ChainAsync(ExpertPeer replica, CancellationToken cancellationToken)
    {
        try
        {
            return runners is null ? null
                : (await runners.Of(replica.Replica).WantAsync(replica.Replica, Wanted.Unchanged, null, cancellationToken)).Chain;
        }
        catch (ExpertUnreachableException)
        {
            return null;
        }
    }

    private static string? Cut(string? name) => name is null ? null : string.Concat(name.EnumerateRunes().Take(MaxNameCharacters));

    private static int ShareOf(double weight, double sum) => sum > 0 ? (int)Math.Round(10_000 * weight / sum) : 0;

    /// <summary>Of the first of these replicas that tells it. They have the same files, but may differ in their builds.</summary>
    private async Task<string?> ModelAsync(IEnumerable<ExpertPeer> replicas, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(Timeout, time, cancellationToken);
        string? model = null;
        await foreach (var asked in Task.WhenEach(replicas.Select(replica => ModelAsync(replica, deadline.Token))))
            if ((model ??= await asked) is not null)
                await deadline.CancelAsync();
        return model;
    }

    private async Task<string?> ModelAsync(ExpertPeer replica, CancellationToken cancellationToken)
    {
        if (_models.TryGetValue(replica, out var known) || runners is null)
            return known;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var gone = GiveUpAsync(replica, stop);
        try
        {
            var model = await PatientCall.AskAsync(
                () => runners.Of(replica.Replica).IdentifyAsync(replica.Replica, stop.Token), Timeout, time, stop.Token);
            return ValueHash.IsHash(model) ? _models.GetOrAdd(replica, model) : null;
        }
        catch (Exception fault) when (fault is ExpertUnreachableException or OperationCanceledException)
        {
            return null;
        }
        finally
        {
            await stop.CancelAsync();
            await gone.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task GiveUpAsync(ExpertPeer replica, CancellationTokenSource asking)
    {
        if (replica.Channel is not IExpertConnection connection)
            return;
        if (!replica.Load.IsSilent)
            await connection.Closed.WaitAsync(asking.Token);
        await Task.Delay(LastChance, time, asking.Token);
        await asking.CancelAsync();
    }
}
