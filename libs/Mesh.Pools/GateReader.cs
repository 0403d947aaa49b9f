using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Ensemble;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Gating;
using Mesh.Ensemble.Routing;
using Mesh.Pools.Experts;
using Mesh.Pools.Questions;
using Mesh.Templates.Refusals;
using Microsoft.Extensions.Logging;

namespace Mesh.Pools;

/// <summary>
/// Has the reader of a pool read the conversation, where a trained gate or experts' examples choose by that. An answer never fails for it: it goes on without.
/// Safe for concurrent use.
/// </summary>
/// <param name="timeout">How long an answer waits for a reader that finishes nothing.</param>
public sealed partial class GateReader(
    IEmbedder embedder, ITokenizerSource? tokenizers, ExampleRoll examples, ProfileFolder profiles, TimeSpan timeout, TimeProvider time, ILogger<GateReader> log) : IDisposable
{
    /// <summary>Pairs of a gate and its reader that are remembered: the pool's, a canary's, and some that requests name.</summary>
    private const int MaxKeepers = 4;

    private static readonly ExpertFilter OwnMachines = new(null) { OwnMachines = true };

    private readonly StateBatches _batches = new(embedder, time);
    private readonly List<(string Key, FieldKeeper Keeper)> _keepers = [];   // the last was used last

    /// <summary>The expert that reads questions where the gate file names none; null where no expert has examples.</summary>
    public ExpertId? ExampleReader => examples.Current.Reader;

    /// <summary><see cref="ExampleReader"/>, where a trusted expert of the pool has examples.</summary>
    public ExpertId? OwnReader => examples.Current is { HasOwn: true } roll ? roll.Reader : null;

    /// <summary>Begins to place new examples, so that the first question of their field need not wait.</summary>
    public void Prepare(ModelPool pool, RoutingSnapshot routing)
    {
        if (tokenizers is not null && examples.Current is var roll && ReaderName(routing, roll, tokenizers.Fingerprint) is { } name
            && Trusted(pool, name) is { } reader && tokenizers.IsPrepared(reader.Card))
            Update(pool, reader, TrainedOf(routing, reader.Tokenizer), roll);
    }

    /// <param name="routing">Of the request; it says who could answer.</param>
    public async ValueTask<Reading> ReadAsync(ModelPool pool, RoutingSnapshot routing, Conversation conversation, CancellationToken cancellationToken)
    {
        var roll = examples.Current;
        if ((routing.GateModel?.Question is null && roll.All.Count == 0) || pool.Writers(routing).ToArray() is not [var first, ..] writers
            || ReaderName(routing, roll, first.Tokenizer) is not { } name)
            return Reading.None;
        var trained = TrainedOf(routing, first.Tokenizer);
        if (trained is null && !Array.Exists(writers, peer => peer.Id == name))
            name = roll.ListedReader ?? name;
        if (!(writers.Length > 1 && trained is not null) && !roll.All.Any(one => one.Expert != name && MayAnswer(one.Expert)))
            return Reading.None;
        if (Array.Find(writers, peer => peer.Id == name) is not { Card.GivesStates: true } reader || tokenizers is null)
        {
            LogUnread(name, "It is not ready, is split, or takes no part in this answer.");
            return Reading.None;
        }
        // The same request gets the same answer only if time decides nothing.
        var limit = routing.Options.Deterministic ? routing.Options.TokenTimeout : timeout;
        var asked = new List<ExpertPeer>();
        try
        {
            var (keeper, placing) = Update(pool, reader, trained, roll);
            if (placing is var (task, began) && limit - time.GetElapsedTime(began) is { Ticks: > 0 } left)
                await task.WaitAsync(left, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (trained is null && !keeper.Fields.Any(field => field.Region is not null))
                return Reading.None;
            // Examples of another family or of an untrusted machine must not end the mixing among the pool's own experts.
            var mixes = trained is null && (!roll.HasOwn || Gates.Trained(routing.GateModel, first.Tokenizer, null) is not null);
            var together = mixes ? Array.ConvertAll(writers, peer => peer.Id) : null;
            asked.Add(pool.Readiest(reader, routing, needsStates: true));
            var parts = await new ConversationReader(
                texts => _batches.ReadAsync(asked[0], texts, routing.Options.Deterministic, limit, cancellationToken), tokenizers.Of(reader.Id, reader.Card), keeper.Messages,
                new(keeper.Fields, name, trained, together, MayAnswer) { IsGeneral = conversation.HasMemory, Leader = conversation.LeaderOver(name) })
                .ReadAsync(conversation);
            return new([.. parts.Select(part => new QuestionPart(part.Text, part.Scores, ExpertsFor(part.Scores.Leader, keeper)))], asked);
        }
        catch (Exception fault) when (!cancellationToken.IsCancellationRequested && fault is TimeoutException or ApiException or TemplateException or ArgumentException)
        {
            LogUnread(name, fault is TimeoutException ? $"It took more than {limit.TotalSeconds:0.###} s." : fault.Message);
            return new([], asked);
        }

        bool MayAnswer(ExpertId expert) => Array.Exists(writers, peer => peer.Id == expert) || conversation.Reaches(expert);

        // An untrusted machine's weight is capped only beside an expert that is trusted.
        string[]? ExpertsFor(string leader, FieldKeeper keeper) =>
            !Array.Exists(writers, peer => peer.Id.Value == leader) && keeper.Fields.FirstOrDefault(field => field.Examples.Expert.Value == leader) is { } outside
                ? outside.Examples.IsClaim ? [leader, name.Value] : [leader]
                : null;
    }

    public void Dispose()
    {
        lock (_keepers)
            _keepers.ForEach(kept => kept.Keeper.Dispose());
    }

    private static GateModel? TrainedOf(RoutingSnapshot routing, string? tokenizer) =>
        routing.GateModel is { Question: not null } gate && gate.Tokenizer == tokenizer ? gate : null;

    private static ExpertId? ReaderName(RoutingSnapshot routing, Roll roll, string? tokenizer) =>
        routing.Options.Gate != GateKind.Learned ? null : TrainedOf(routing, tokenizer) is { } trained ? ExpertId.Parse(trained.Question!.Reader) : roll.Reader;

    private static ExpertPeer? Trusted(ModelPool pool, ExpertId reader) =>
        PeerIndex.Of(pool.Experts.Peers).ReplicasOf(reader).Where(peer => OwnMachines.Admits(peer) && !peer.Card.IsSplit).MinBy(peer => peer.Backlog);

    private (FieldKeeper Keeper, (Task Task, long Began)? Placing) Update(ModelPool pool, ExpertPeer reader, GateModel? trained, Roll roll)
    {
        var (identity, name) = (examples.IdentityOf(reader), reader.Id);
        var key = $"{trained?.Hash}|{identity}";
        FieldKeeper keeper;
        lock (_keepers)
        {
            keeper = _keepers.Find(kept => kept.Key == key).Keeper
                ?? new(name, trained?.Question!.Profile ?? profiles.Find(name, identity), profile => profiles.Keep(name, identity, profile), trained?.Experts ?? [], time, log);
            _keepers.Remove((key, keeper));
            _keepers.Add((key, keeper));
            if (_keepers.Count > MaxKeepers)
            {
                _keepers[0].Keeper.Dispose();
                _keepers.RemoveAt(0);
            }
        }
        return (keeper, keeper.Update(roll.All, new(_batches, () => Trusted(pool, name), tokenizers!.Of(name, reader.Card), pool.Queue)));
    }

    [LoggerMessage(LogLevel.Warning, "The gate's reader {Reader} failed to read a question, so experts are selected without it: {Reason}")]
    private partial void LogUnread(ExpertId reader, string reason);
}
