using System.Collections.Immutable;
using System.Diagnostics;
using System.Text.Json;
using Dapr.Client;
using Mesh.Ledger.Entries;
using Mesh.Ledger.Log;
using Mesh.Ledger.Signing;
using Mesh.Ledger.Tiles;
using Mesh.Testing.Sidecars;
using Xunit.Abstractions;

namespace Governance.Workflows.Tests.Ledger;

/// <summary>Several processes append to one ledger in a real store, and die between any two calls of it.</summary>
public abstract class SequencerFacts(string kind, ITestOutputHelper output)
{
    private static readonly SigningKey Key = SigningKey.FromSeed("mesh/test", new byte[32]);

    [SkippableFact]
    public async Task Nothing_is_lost_doubled_or_damaged()
    {
        Skip.If(StoreSidecar.MissingFor(kind) is not null, StoreSidecar.MissingFor(kind));
        const int Writers = 3, Each = 110;
        await using var sidecar = await StoreSidecar.StartAsync(kind);
        var deaths = 0;
        await Task.WhenAll(Enumerable.Range(0, Writers).Select(writer => Task.Run(async () =>
        {
            var random = new Random(writer);
            for (var next = 0; next < Each;)
            {
                // Every life has some calls; the last one is lost on its way there, or on its way back.
                using var wire = new MortalWire(random.Next(4, 40), random.Next(2) == 0);
                try
                {
                    await using var log = await OpenAsync(sidecar.Store(wire), $"node-{writer}");
                    for (; next < Each; next++)
                        await log.AppendAsync(Draft($"{writer}/{next}"), default);
                }
                catch (Exception) when (wire.IsDead)
                {
                    Interlocked.Increment(ref deaths);
                }
            }
        })));
        await using var after = await OpenAsync(sidecar.Store(), "after");
        Assert.Equal(Enumerable.Range(0, Writers * Each).Select(i => $"{i / Each}/{i % Each}").Order(), after.State.Order());
        Assert.Equal(after.Head.Root, await new TileTree(after.Tiles, after.Size).RootAsync(default));
        for (var i = 0; i < after.Size; i += 7)
        {
            Assert.Equal(i, (await after.ProveAsync(i, after.SignHead(), default)).Index);
            Assert.Equal(i, (await after.FindAsync(after.State[i], default))!.Index);
        }
        output.WriteLine($"{after.Size} entries, {deaths} deaths.");
    }

    [SkippableFact]
    public async Task The_first_entries_of_many_are_one_ledger()
    {
        Skip.If(StoreSidecar.MissingFor(kind) is not null, StoreSidecar.MissingFor(kind));
        await using var sidecar = await StoreSidecar.StartAsync(kind);
        var logs = await Task.WhenAll(Enumerable.Range(0, 8).Select(i => OpenAsync(sidecar.Store(), $"node-{i}")));
        var watch = Stopwatch.StartNew();
        await Task.WhenAll(logs.Select((log, i) => log.AppendAsync(Draft($"{i}"), default)));
        foreach (var log in logs)
            await log.DisposeAsync();
        await using var after = await OpenAsync(sidecar.Store(), "after");
        Assert.Equal(Enumerable.Range(0, 8).Select(i => $"{i}"), after.State.Order());
        for (var i = 0; i < 100; i++)
        {
            if (i == 20)
                watch.Restart();
            await after.AppendAsync(Draft($"one/{i}"), default);
        }
        output.WriteLine($"An append takes {watch.Elapsed.TotalMilliseconds / 80:0.0} ms.");
    }

    /// <summary>260 entries as earlier builds wrote them: every value alone, and the tiles that still grow too.</summary>
    [SkippableFact]
    public async Task A_ledger_of_the_first_format_goes_on()
    {
        Skip.If(StoreSidecar.MissingFor(kind) is not null, StoreSidecar.MissingFor(kind));
        await using var sidecar = await StoreSidecar.StartAsync(kind);
        var stored = JsonSerializer.Deserialize<Dictionary<string, byte[]>>(await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "Ledger", "format-1.json")))!;
        await sidecar.Client().ExecuteStateTransactionAsync("statestore", [.. stored.Select(s => new StateTransactionRequest(s.Key, JsonSerializer.SerializeToUtf8Bytes(s.Value), StateOperationType.Upsert))]);
        await using (var log = await OpenAsync(sidecar.Store(), "node-2"))
        {
            Assert.Equal(260, log.Size);
            Assert.Equal(259, (await log.ProveAsync(259, log.SignHead(), default)).Index);
            await Task.WhenAll(Enumerable.Range(250, 270).Select(i => log.AppendAsync(Draft($"{i}"), default)));
        }
        await using var after = await OpenAsync(sidecar.Store(), "after");
        Assert.Equal(Enumerable.Range(0, 520).Select(i => $"{i}").Order(), after.State.Order());
        Assert.Equal(after.Head.Root, await new TileTree(after.Tiles, after.Size).RootAsync(default));
        Assert.Equal(300, (await after.ProveAsync(300, after.SignHead(), default)).Index);
    }

    private static Task<LedgerLog<ImmutableList<string>>> OpenAsync(ILedgerStore store, string node) =>
        LedgerLog<ImmutableList<string>>.OpenAsync(store, new(Key, node), [], (ids, entry) => ids.Add(entry.Id), TimeProvider.System, default);

    private static EntryDraft Draft(string id) => new("note", id, JsonElement.Parse("""{"text":"As long as a short vote."}"""));

    /// <summary>A process's way to its sidecar, that ends with the process.</summary>
    /// <param name="calls">That it makes before it dies.</param>
    /// <param name="arrives">Whether the last one is carried out.</param>
    private sealed class MortalWire(int calls, bool arrives) : DelegatingHandler(new SocketsHttpHandler())
    {
        private int _calls;

        public bool IsDead => Volatile.Read(ref _calls) >= calls;

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var call = Interlocked.Increment(ref _calls);
            if (call < calls)
                return await base.SendAsync(request, cancellationToken);
            if (call == calls && arrives)
            {
                using var answer = await base.SendAsync(request, cancellationToken);
                await answer.Content.ReadAsByteArrayAsync(cancellationToken);
            }
            throw new HttpRequestException("The process is dead.");
        }
    }
}

[Trait("Suite", "Full")]
public sealed class SequencerOnTheEmbeddedSidecarTests(ITestOutputHelper output) : SequencerFacts(StoreSidecar.Embedded, output);

[Trait("Suite", "Full")]
public sealed class SequencerOnSqliteTests(ITestOutputHelper output) : SequencerFacts(StoreSidecar.Sqlite, output);

[Trait("Suite", "Full")]
public sealed class SequencerOnRedisTests(ITestOutputHelper output) : SequencerFacts(StoreServer.Redis, output);

[Trait("Suite", "Full")]
public sealed class SequencerOnPostgresTests(ITestOutputHelper output) : SequencerFacts(StoreServer.Postgres, output);
