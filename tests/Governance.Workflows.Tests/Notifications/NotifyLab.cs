using System.Security.Cryptography;
using Governance.Workflows.Ledger;
using Governance.Workflows.Notifications;
using Governance.Workflows.Notifications.Receivers;
using Governance.Workflows.Settings;
using Mesh.Contracts.Experts;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using Mesh.Ledger.Entries;
using Mesh.Ledger.Log;
using Mesh.Ledger.Signing;
using Mesh.Testing;
using Mesh.Testing.Governance;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Options;
using static Governance.Workflows.Tests.Faults.GovernedMesh;

namespace Governance.Workflows.Tests.Notifications;

/// <summary>The real notifier on a ledger with the real rules. The test plays the witnesses and the workflows.</summary>
internal sealed class NotifyLab : IAsyncDisposable
{
    public const string PublicUrl = "https://mesh.example.org/team";
    private const string MeshName = "lab";

    private readonly SigningKey _log = SigningKey.Create($"mesh/{MeshName}");
    private readonly MemoryLedgerStore _store = new();
    private readonly TemporaryFolder _data = new();
    private Notifier? _notifier;

    public SigningKey Router { get; } = SigningKey.Create("router");

    /// <summary>Of a fleet of routers.</summary>
    public SigningKey Routers { get; } = SigningKey.Create("routers");

    /// <summary>Of a fleet of workers.</summary>
    public SigningKey Gpus { get; } = SigningKey.Create("gpus");

    public TestClock Clock { get; } = new(new(2027, 1, 4, 12, 0, 0, TimeSpan.Zero));

    /// <summary>Whether an outbox waits for a retry or a reminder.</summary>
    public bool HasPause => Clock.Pauses.Any(IsOfOutbox);

    public FakeLogger<Notifier> Log { get; } = new(_ => Signals.Raise());

    public IServiceProvider Services { get; init; } = new ServiceCollection().BuildServiceProvider();

    public GovernanceLedger Ledger { get; private set; } = null!;

    public Notifier Notifier => _notifier!;

    public string[] Files => Directory.GetFiles(_data.Path, "*", SearchOption.AllDirectories);

    public bool HasQuorum { get; set; } = true;

    private long Now => Clock.GetUtcNow().ToUnixTimeSeconds();

    private static string Nonce => RandomNumberGenerator.GetHexString(32, lowercase: true);

    public static IConfigurationRoot Settings(params string[] settings) =>
        new ConfigurationBuilder().AddCommandLine([.. settings.Select(setting => $"--Mesh:Notify:{setting}")]).Build();

    public static string[] Webhooks(params string[] urls) => [$"Webhook={string.Join(' ', urls)}", $"WebhookSecret={Inbox.Secret}"];

    /// <summary>Starts governance, or starts it again. Only the ledger's store and the data folder are kept.</summary>
    public async Task StartAsync(params string[] settings)
    {
        await StopAsync();
        Clock.Advance(TimeSpan.FromSeconds(1));
        var (options, configuration) = (Options.Create(new ServiceOptions()), Settings([$"PublicUrl={PublicUrl}/", .. settings]));
        configuration["Mesh:Data"] = _data.Path;
        Ledger = new(options, Clock, new());
        _notifier = new(new(configuration), Ledger, options, configuration, Services, Clock, Log);
        await _notifier.StartAsync(default);
        Ledger.Open(await LedgerLog<LedgerView>.OpenAsync(_store, new(_log, "governance"), LedgerView.Empty, LedgerView.Reduce, Clock, default));
        await AppendAsync(Drafts.Genesis(new MeshConfiguration
        {
            Mesh = MeshName,
            Version = 1,
            Members = [Person("ada", Role.Approver, Role.Admin), Person("ben", Role.Approver), Person("cleo", Role.Approver), Person("agent", Role.Deployer)],
            Nodes = [new("router", Router.Verifier.As(KeyKind.Cosignature).Text, NodeKind.Router)],
            Fleets =
            [
                new("routers", NodeKind.Router, [Routers.Verifier.Text], DataFormat.Fleets),
                new("gpus", NodeKind.Worker, [Gpus.Verifier.Text], DataFormat.Fleets),
            ],
        }, _log.Verifier.Text));

        static Member Person(string name, params Role[] roles) => new(name, People[name].Verifier.Text, roles);
    }

    public async Task AppendAsync(EntryDraft draft)
    {
        await Ledger.Log.AppendAsync(draft, default);
        if (HasQuorum)
            Ledger.OnCommitted(Ledger.Log.Size);
    }

    /// <returns>Its hash.</returns>
    public async Task<string> ProposeAsync(Operation? operation = null, string reason = "It is faster.", double hours = 24, bool isTrial = false, string by = "agent")
    {
        var proposal = new Proposal(MeshName, by, operation ?? new SetVoters([ExpertId.Parse("alpha")]), reason, Now, Now + (long)(hours * 3600), Nonce) { Trial = isTrial };
        var signed = SignedAct.Sign(proposal, People[by]);
        await AppendAsync(Drafts.Proposal(signed));
        return signed.Hash;
    }

    public async Task VoteAsync(string hash, VoteChoice choice, params string[] voters)
    {
        foreach (var voter in voters)
            await AppendAsync(Drafts.Vote(SignedAct.Sign(new Vote(MeshName, hash, choice, Ledger.State.Find(hash).Act.Deadline, voter, "I tried it."), People[voter])));
    }

    public async Task ApproveAsync(string hash, Stage stage)
    {
        await VoteAsync(hash, VoteChoice.Approve, "ben", "cleo");
        await AppendAsync(Drafts.Decision(hash, Outcome.Approved));
        await ConfigureAsync(stage, hash);
    }

    public Task ConfigureAsync(Stage stage, string id) => AppendAsync(Drafts.Configuration(stage, id, Ledger.State.Next(stage, id)));

    public Task WithdrawAsync(string hash) => AppendAsync(Drafts.Withdrawal(SignedAct.Sign(new Withdrawal(MeshName, hash, "agent"), People["agent"])));

    /// <returns>Its id.</returns>
    public async Task<string> HaltAsync(string reason = "It writes nonsense.")
    {
        var halt = SignedAct.Sign(new HaltOrder(MeshName, "ada", reason, Now, Nonce), People["ada"]);
        await AppendAsync(Drafts.Halt(halt));
        return halt.Hash;
    }

    public Task ResumeAsync(string halt) =>
        AppendAsync(Drafts.Resume(SignedAct.Sign(new ResumeOrder(MeshName, [halt], "It is mended.", Now, Nonce), People["ben"], People["cleo"])));

    /// <summary>A receiver has a message a moment before that is stored.</summary>
    public async Task SettledAsync()
    {
        using var watch = SignalSources.Watch(_data.Path);
        await Signals.UntilAsync(() => Files.Where(file => file.EndsWith(".json")).Select(DeliveryState.Read).All(state =>
            Backlog.Of(Ledger.View, Ledger.Committed, state!, new ServiceOptions().Reminder, Clock.GetUtcNow().ToUnixTimeMilliseconds())
                .Due.Count == 0 && state!.Batches.Waiting is []));
    }

    /// <summary>Waits until an outbox pauses, and moves to the end of that pause.</summary>
    public Task<TimeSpan> EndPauseAsync() => Clock.EndPauseAsync(IsOfOutbox);

    public Task LoggedAsync(string words) =>
        Signals.UntilAsync(() => Log.Collector.GetSnapshot().Any(line => line.Message.Contains(words)), $"the log says '{words}'");

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _data.Dispose();
        foreach (var key in new[] { _log, Router, Routers, Gpus })
            key.Dispose();
    }

    public async Task StopAsync()
    {
        if (_notifier is null)
            return;
        await _notifier.StopAsync(default);
        _notifier.Dispose();
        _notifier = null;
        await Ledger.DisposeAsync();
    }

    private bool IsOfOutbox(TimeSpan pause) => pause != Receiver.AttemptTimeout && pause != new LedgerLogOptions(_log, "governance").Deadline;
}
