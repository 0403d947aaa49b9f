using System.Security.Cryptography;
using System.Text.Json;
using Governance.Workflows.Ledger;
using Governance.Workflows.Machines;
using Governance.Workflows.Settings;
using Governance.Workflows.Witnessing;
using Mesh.Contracts.Experts;
using Mesh.Governance.Acts;
using Mesh.Governance.Http.Genesis;
using Mesh.Governance.Http.Hosting;
using Mesh.Governance.Http.Machines;
using Mesh.Governance.Http.Nodes;
using Mesh.Governance.Members;
using Mesh.Governance.State;
using Mesh.Ledger.Checkpoints;
using Mesh.Ledger.Entries;
using Mesh.Ledger.Log;
using Mesh.Ledger.Signing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;

namespace Governance.Workflows.Tests.Machines;

/// <summary>Governance's ledger in memory, and the node worker-1 with its files. The keys are those of a data folder.</summary>
internal sealed class MachineLab : IAsyncDisposable, ILogger<GovernedNode>
{
    private const string Worker = "worker-1";
    private readonly MemoryLedgerStore _store = new();
    private readonly string _data;
    private readonly GenesisDocument _genesis;
    private readonly SigningKey _log, _ada;
    private readonly SigningKey[] _witnesses;
    private NodeFiles _files;

    private MachineLab(string data)
    {
        (_data, _genesis) = (data, GenesisFile.Read(Path.Combine(data, "governance", "genesis.json"))!);
        (_log, _ada) = (SigningKey.Load(Path.Combine(data, "governance", "log.key")), SigningKey.Load(Path.Combine(data, "governance", "members", "ada.key")));
        _witnesses = [.. _genesis.Configuration.Nodes.Select(n => SigningKey.Load(Path.Combine(data, "nodes", n.Name, "node.key")))];
        Ledger = new(Options.Create(new ServiceOptions()), Time, new());
        Office = new(Ledger, new ConfigurationBuilder().Build(), Time);
        (_files, Node) = StartNode();
    }

    public FakeTimeProvider Time { get; } = new();

    public GovernanceLedger Ledger { get; }

    public MachineOffice Office { get; }

    public GovernedNode Node { get; private set; }

    public List<string> Warnings { get; } = [];

    public string Journal => _files.Machines;

    /// <summary>The machines that the node knows.</summary>
    public string[] Known => [.. (Node.Configuration!.Machines ?? []).Select(m => m.Name)];

    public SignedCheckpoint Head
    {
        get
        {
            var head = Ledger.Log.SignHead();
            return head.With([.. _witnesses.Select(w => Cosignature.Sign(w, head.Checkpoint, Now))]);
        }
    }

    private long Now => Time.GetUtcNow().ToUnixTimeSeconds();

    public static async Task<MachineLab> MakeAsync(string data)
    {
        var members = Directory.CreateDirectory(Path.Combine(data, "governance", "members")).FullName;
        using SigningKey log = SigningKey.Create("mesh/lab"), ada = SigningKey.Create("ada");
        log.Save(Path.Combine(data, "governance", "log.key"));
        ada.Save(Path.Combine(members, "ada.key"));
        MeshNode node;
        using (var files = new NodeFiles(Path.Combine(data, "nodes", Worker), Worker))
            node = new(Worker, files.Key.Verifier.As(KeyKind.Cosignature).Text, NodeKind.Worker);
        var genesis = new GenesisDocument("lab", log.Verifier.Text, new() { Mesh = "lab", Version = 1, Members = [new("ada", ada.Verifier.Text, [Role.Admin])], Nodes = [node] });
        GenesisFile.Write(Path.Combine(data, "governance", "genesis.json"), genesis);
        var first = Drafts.Genesis(genesis.Configuration, genesis.Log);
        return await OpenAsync(data, [LedgerEntry.Create(first.Type, 1, "governance", 1_800_000_000_000, first.Id, first.Body)]);
    }

    /// <summary>With a ledger of exactly these entries.</summary>
    public static async Task<MachineLab> OpenAsync(string data, IReadOnlyList<LedgerEntry> entries)
    {
        var lab = new MachineLab(data);
        var log = await lab.ReadLedgerAsync(entries[0].Node);
        foreach (var entry in entries)
        {
            lab.Time.SetUtcNow(DateTimeOffset.FromUnixTimeMilliseconds(entry.Time));
            Assert.Equal(entry.ToString(), (await log.AppendAsync(new(entry.Type, entry.Id, entry.Body, entry.Lamport - 1), default)).Entry.ToString());
        }
        lab.Ledger.Open(log);
        lab.Ledger.OnCommitted(long.MaxValue);
        return lab;
    }

    /// <summary>The notes of an invitation and of the request that uses it.</summary>
    public static (string Invitation, string Request) Notes(string mesh, SigningKey admin, string name, long now)
    {
        using SigningKey token = SigningKey.Create(name), key = SigningKey.Create(name);
        var invitation = SignedAct.Sign(new Invitation(mesh, admin.Name, name, token.Verifier.Text, now, now + 3600, Own: false), admin);
        var request = new MachineRequest(mesh, name, key.Verifier.Text, [ExpertId.Parse(name)], Nonce(), invitation.Hash);
        return (invitation.Note.ToString(), SignedAct.Sign(request, key, token).Note.ToString());
    }

    public static string Revocation(string mesh, SigningKey admin, string name, long now) =>
        SignedAct.Sign(new MachineRevocation(mesh, admin.Name, name, "It left.", now, Nonce()), admin).Note.ToString();

    /// <summary>As at a start of governance.</summary>
    public Task<LedgerLog<LedgerView>> ReadLedgerAsync(string node = "governance") =>
        LedgerLog<LedgerView>.OpenAsync(_store, new(_log, node), LedgerView.Empty, LedgerView.Reduce, Time, default);

    /// <returns>The request that uses the invitation.</returns>
    public async Task<string> InviteAsync(string name)
    {
        var (invitation, request) = Notes(_genesis.Mesh, _ada, name, Now);
        await Office.InviteAsync(invitation, default);
        return request;
    }

    public async Task JoinAsync(string name) => await Office.JoinAsync(await InviteAsync(name), default);

    public Task RevokeAsync(string name) => Office.RevokeAsync(Revocation(_genesis.Mesh, _ada, name, Now), default);

    /// <summary>Brings the node up to date.</summary>
    /// <param name="after">Called after each page.</param>
    /// <returns>The bytes that were sent.</returns>
    public async Task<long> DeliverAsync(Action<LedgerPage>? after = null, bool hasNews = false)
    {
        var bytes = 0L;
        Assert.True(await EntryDelivery.SendAsync(Ledger, Node.Status().Entries!.Value, Head, page =>
        {
            // The JSON writer escapes '+' in the head's signatures, which differ by chance.
            bytes += JsonSerializer.SerializeToUtf8Bytes(page with { Head = "" }, MachinesJson.Default.LedgerPage).Length + page.Head.Length;
            Node.Read(page);
            after?.Invoke(page);
            return Task.FromResult(Node.Status().Entries);
        }, () => hasNews, default));
        return bytes;
    }

    public void RestartNode(Action? meanwhile = null)
    {
        Node.Dispose();
        _files.Dispose();
        meanwhile?.Invoke();
        (_files, Node) = StartNode();
    }

    public async ValueTask DisposeAsync()
    {
        Node.Dispose();
        _files.Dispose();
        Office.Dispose();
        await Ledger.DisposeAsync();
        foreach (var key in _witnesses.Concat([_log, _ada]))
            key.Dispose();
    }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel == LogLevel.Warning;

    void ILogger.Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        Warnings.Add(formatter(state, exception));

    private static string Nonce() => RandomNumberGenerator.GetHexString(16, lowercase: true);

    private (NodeFiles, GovernedNode) StartNode()
    {
        var files = new NodeFiles(Path.Combine(_data, "nodes", Worker), Worker);
        var node = new GovernedNode(NodeKind.Worker, files, new(Time), Options.Create(new GovernanceOptions()), Time, this);
        node.Begin(_genesis);
        return (files, node);
    }
}
