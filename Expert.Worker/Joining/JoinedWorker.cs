using Expert.Worker.Doors;
using Expert.Worker.Hosting;
using Expert.Worker.StageHosting;
using Expert.Worker.Streams;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Settings;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Hosting;
using Mesh.Governance.Http.Joining;
using Mesh.Governance.Members;
using Mesh.Ledger.Leases;
using Mesh.Platform.Catalog;
using Mesh.Platform.Paths;
using Mesh.Runner;
using Mesh.Runner.Experts;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Options;

namespace Expert.Worker.Joining;

/// <param name="Folder">What this machine keeps of the mesh.</param>
/// <param name="Models">As <c>Mesh:Models</c>. Null: without a token those that it served before, else those that the mesh needs.</param>
/// <param name="BaseDirectory">Where relative paths in it start.</param>
/// <param name="Token">Null: this machine has joined before.</param>
/// <param name="Settings">Others, as <c>--Mesh:Inference:Threads=2</c>.</param>
public sealed record JoinOptions(string Folder, string? Models, string BaseDirectory, JoinToken? Token, string[] Settings)
{
    public const string ExamplesNeedModel = "--examples describes a model of your own. Name it with --models.";

    /// <summary>Of its only model. Null: those of last time where the models are too, else the catalogue's.</summary>
    public ExampleQuestions? Examples { get; init; }

    internal JoinHooks Hooks { get; init; } = new();
}

/// <summary>A machine that joins the mesh of others: it hosts its models, dials the gateways and listens only on loopback. It needs neither Dapr nor a store.</summary>
public static class JoinedWorker
{
    private const string OnlyAsks = "This machine serves no model. It stays, so that its programs can ask the mesh.";

    /// <summary>Until it is cancelled.</summary>
    /// <param name="say">Gets what happens, a line each, for people.</param>
    /// <exception cref="JoinRefusedException">The mesh does not let it in or puts it out, or it has no model that runs and that the mesh takes.</exception>
    /// <exception cref="HttpRequestException">No gateway is reached.</exception>
    /// <exception cref="InvalidDataException">The folder is another mesh's, or damaged.</exception>
    public static async Task RunAsync(JoinOptions options, Action<string> say, CancellationToken cancellationToken)
    {
        using var folder = (options.Token is { } token ? MachineFolder.Make(options.Folder, token) : MachineFolder.Open(options.Folder))
            ?? throw Admission.NotJoined(options.Folder);
        var joined = folder.Joined;
        var clock = new MeshClock(TimeProvider.System);
        using var identity = Admission.IdentityOf(folder);
        using var entrance = new Entrance(folder, new(joined.Mesh, joined.Authority), identity, clock, say) { Connect = options.Hooks.Connect };
        await using var door = new MachineDoor(options, folder, identity, entrance, clock, say);
        while (await ServeAsync(options, joined, entrance, door, clock, say, cancellationToken))
            options = options with { Token = null };
    }

    /// <returns>True: it has stayed for a split that is not needed, and has to choose its models again.</returns>
    private static async Task<bool> ServeAsync(
        JoinOptions options, JoinedMesh joined, Entrance entrance, MachineDoor door, MeshClock clock, Action<string> say, CancellationToken cancellationToken)
    {
        var models = options.Models ?? (options.Token is null ? ServedModels.Recall(options.Folder) : null);
        var examples = options.Examples ?? (options.Models is null && models is not null ? ServedModels.RecallExamples(options.Folder) : null);
        if (models is null && examples is not null)
            throw new CatalogException(JoinOptions.ExamplesNeedModel);
        var specs = models is null ? null : JoinedExperts.Name(joined.Machine, models, options.BaseDirectory, examples);
        var facts = await entrance.ReachAsync(isNew: options.Token is not null, cancellationToken);
        models ??= await FetchAsync(options, joined, entrance, facts, door.OpenAsync, say, cancellationToken, cancellationToken);
        var waitsForSplit = models == ServedModels.None;
        models ??= ServedModels.None;
        specs ??= models == ServedModels.None ? [] : JoinedExperts.Name(joined.Machine, models, options.BaseDirectory);
        var listener = new DialledListener();
        await using var app = Build(options with { Models = models }, joined.Machine, specs, facts, clock, listener, say);
        app.MapJoined(entrance.OnGateways);
        var (experts, stages) = (app.Services.GetRequiredService<JoinedExperts>(), app.Services.GetRequiredService<JoinedStages>());
        var servers = app.Services.GetRequiredService<JoinedServers>();
        _ = experts.LoadAsync();   // while the mesh lets the machine in
        // Not the caller's token: the connections have to outlast the steps that still run when it leaves.
        using var end = new CancellationTokenSource();
        var hardware = app.Services.GetRequiredService<IHardwareSource>().Found;
        var (node, lease) = (app.Services.GetRequiredService<IMeshNode>(), app.Services.GetRequiredService<OnDemandLease>());
        var admitted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task[] running = [WatchAsync(end.Token), EnterAsync(end.Token)];
        if (waitsForSplit)
            running = [.. running, ServedModels.WaitForNoSplitAsync(() => entrance.AnyAsync(gateway => gateway.OffersAsync(end.Token), end.Token), clock, end.Token)];
        try
        {
            await await Task.WhenAny(running).WaitAsync(cancellationToken);
            return true;
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            say("Leaving the mesh.");
            await Task.WhenAll(stages.LeaveAsync(), servers.LeaveAsync(), HandOverAsync(experts, app.Services, say));
            return false;
        }
        finally
        {
            await app.Services.GetRequiredService<ModelRunner>().DrainAsync();
            await end.CancelAsync();
            await Task.WhenAll(running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await app.StopAsync(CancellationToken.None);
        }

        async Task WatchAsync(CancellationToken ended)
        {
            try
            {
                await TellAsync(experts, hardware, node, lease, joined.Mesh, say, options.Hooks.Poll, clock, ended);
            }
            // Nobody has named these models, so the door is reason enough to stay.
            catch (JoinRefusedException) when (ServedModels.AreFetched(options.Folder, models))
            {
                await admitted.Task.WaitAsync(ended);
                if (!await door.OpenAsync().WaitAsync(ended))
                    throw;
                say(OnlyAsks);
                await Task.Delay(Timeout.InfiniteTimeSpan, clock, ended);
            }
        }

        async Task EnterAsync(CancellationToken ended)
        {
            await entrance.JoinAsync([.. specs.Select(s => s.Id).DefaultIfEmpty(ExpertId.Parse(joined.Machine))], options.Token, ended);
            _ = door.OpenAsync();
            admitted.SetResult();
            ServedModels.Keep(options.Folder, models, examples);
            await app.StartAsync(ended);   // only now, with the genesis: it is governed from its first answer on
            servers.Start();
            _ = new StandingWatch(
                () => experts.All.Count(expert => expert.HasStreams), token => entrance.AnyAsync(gateway => gateway.StandingAsync(token), token), experts.OnRejected, say, clock)
                .RunAsync(ended);
            _ = stages.TellHaltsAsync(node, say, ended);
            if (waitsForSplit)
                say($"Waiting for the mesh '{joined.Mesh}' to send layers. Press Ctrl+C to leave.");
            await entrance.ServeAsync(listener, ended);
        }
    }

    /// <summary>Only a machine with a certificate is told what the mesh needs. So it joins under its own name first, and names its experts later.</summary>
    /// <param name="openDoor">Called once the machine is admitted. Returns whether it has a door.</param>
    /// <param name="admission">Ends the wait to be let in. A download may take any time.</param>
    /// <returns>Its models, as <c>Mesh:Models</c>. Null: the mesh has none for it, and it stays as a door.</returns>
    internal static async Task<string?> FetchAsync(
        JoinOptions options, JoinedMesh joined, Entrance entrance, MeshFacts facts, Func<Task<bool>> openDoor, Action<string> say,
        CancellationToken admission, CancellationToken cancellationToken)
    {
        // It is never started: it only finds the budget as the real one will.
        await using var worker = Build(options, joined.Machine, [], facts, new(TimeProvider.System), new(), say);
        await entrance.JoinAsync([ExpertId.Parse(joined.Machine)], options.Token, admission);
        var hasDoor = await openDoor().WaitAsync(admission);
        try
        {
            return await ServedModels.FetchAsync(options.Folder, entrance, worker.Services, say, cancellationToken);
        }
        catch (JoinRefusedException refused) when (hasDoor && refused.WhyNoModel is { } why)
        {
            say(why);
            say(OnlyAsks);
            return null;
        }
    }

    private static async Task HandOverAsync(JoinedExperts experts, IServiceProvider services, Action<string> say)
    {
        var (all, limit) = (experts.All, services.GetRequiredService<IOptions<WorkerOptions>>().Value.DrainTimeout);
        if (all.Sum(expert => expert.Routers.Sessions) is not (> 0 and var sessions))
            return;
        say($"Handing over {sessions} {(sessions == 1 ? "session" : "sessions")}, for at most {limit.TotalSeconds:0.#} s. Press Ctrl+C again to stop at once.");
        await services.GetRequiredService<ModelRunner>().DrainAsync();
        say(all.All(expert => expert.WasDrained) ? "All sessions have moved to another replica or finished."
            : $"Some sessions had not finished after {limit.TotalSeconds:0.#} s and were cut off. Mesh__Worker__DrainTimeout sets that time.");
    }

    internal static WebApplication Build(
        JoinOptions options, string machine, IReadOnlyList<ExpertSpec> specs, MeshFacts facts, MeshClock clock, DialledListener listener, Action<string> say)
    {
        var builder = WebApplication.CreateBuilder([$"--contentRoot={AppContext.BaseDirectory}", .. options.Settings]);
        foreach (var (setting, value) in RenamedSettings.Resolve(setting => builder.Configuration[setting]))
            builder.Configuration[setting] = value;
        const string Governance = GovernanceOptions.Section;
        builder.Configuration.AddInMemoryCollection(new Dictionary<string, string?>
        {
            [WebHostDefaults.ServerUrlsKey] = "",
            ["Mesh:Instance"] = machine,
            [PathSettings.Data] = options.Folder,
            ["Mesh:Models"] = GivenPath.Here.ResolveAll(options.Models ?? ""),
            [$"{Governance}:Enabled"] = "true",
            // Nobody of the mesh could stop a machine that is cut off.
            [$"{Governance}:OnLeaseLost"] = "halt",
            [$"{Governance}:LeaseTime"] = TimeSpan.FromSeconds(facts.LeaseSeconds).ToString(),
            [$"{Governance}:Skew"] = TimeSpan.FromSeconds(facts.SkewSeconds).ToString(),
        });
        builder.Logging.ClearProviders().AddSimpleConsole(console => console.SingleLine = true);
        // A connection that breaks is no news. Halts and experts that fail are said by TellAsync.
        if (!string.Equals(builder.Configuration["Mesh:Verbose"], "true", StringComparison.OrdinalIgnoreCase))
            builder.Logging.SetMinimumLevel(LogLevel.Warning).AddFilter("Microsoft", LogLevel.Critical)
                .AddFilter("Mesh.Governance.Http.Nodes", LogLevel.Error).AddFilter(typeof(ModelRunner).FullName, LogLevel.Error);
        builder.Services.AddSingleton<TimeProvider>(clock);
        builder.AddMeshNode(NodeKind.Worker);
        builder.AddRunner();
        builder.Services.AddSingleton<IHostLifetime, CallersLifetime>();
        builder.Services.AddSingleton<IStreamGuard, DialledGuard>().AddSingleton<OnDemandLease>().AddSingleton<IConnectionListenerFactory>(listener);
        builder.Services.AddSingleton(services => ActivatorUtilities.CreateInstance<JoinedExperts>(services, machine, specs));
        var evicts = ServedModels.AreFetched(options.Folder, options.Models);
        builder.Services.AddSingleton<JoinedStages>().AddSingleton(services => ActivatorUtilities.CreateInstance<JoinedServers>(services, specs, say));
        builder.AddStages(services => ActivatorUtilities.CreateInstance<StageRunner>(
            services, machine, say, new WholeModels(AreKept: !evicts, evicts ? ActivatorUtilities.CreateInstance<ReplicaEviction>(services, specs).RunAsync : null)));
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.Http2.InitialStreamWindowSize = 1 << 20;
            kestrel.Limits.Http2.InitialConnectionWindowSize = 4 << 20;
            kestrel.Limits.Http2.MaxStreamsPerConnection = 1000;
            kestrel.Limits.MinResponseDataRate = null;
            kestrel.Limits.MinRequestBodyDataRate = null;
            kestrel.Listen(listener.EndPoint, listen => listen.Protocols = HttpProtocols.Http2);
        });
        options.Hooks.Configure?.Invoke(builder);
        var app = builder.Build();
        app.UseRouting();
        return app;
    }

    /// <summary>Says once what this machine computes on, and of each expert what it waits for and when the mesh asks it.</summary>
    /// <exception cref="JoinRefusedException">None of them both runs here and is taken by the mesh.</exception>
    internal static async Task TellAsync(
        JoinedExperts experts, Task<Hardware> hardware, IMeshNode node, OnDemandLease lease, string mesh,
        Action<string> say, TimeSpan poll, TimeProvider time,
        CancellationToken cancellationToken)
    {
        var gpus = (await hardware.WaitAsync(cancellationToken)).Gpus;
        say($"This machine computes on {(gpus.Count == 0 ? "the CPU" : string.Join(", ", gpus.Select(gpu => $"{gpu.Name} ({gpu.Description})")))}.");
        var told = new Dictionary<ExpertId, string>();
        var asked = new HashSet<ExpertId>();
        var hadLease = false;   // every machine starts without one, which is no news
        var started = time.GetTimestamp();
        using var timer = new PeriodicTimer(poll, time);
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            hadLease |= node.Lease == LeaseState.Held;
            var (refused, rejected) = (0, 0);
            foreach (var expert in experts.All)
            {
                var (status, rejection) = (experts.Describe(expert), experts.RejectionOf(expert));
                if (status.State == ExpertState.Refused)
                    refused++;
                else if (rejection is not null)
                    rejected++;
                if (status.State == ExpertState.Unloaded)
                    asked.Remove(status.Id);
                else if (expert.HasStreams)
                    asked.Add(status.Id);
                var now = status switch
                {
                    { State: ExpertState.Refused } => $"{status.Id} cannot run here: {status.Reason}",
                    _ when rejection is not null => $"The mesh rejected {status.Id}: {rejection}",
                    { State: ExpertState.Ready } when node.IsHalted => $"The mesh is halted. {status.Id} will answer again when it is resumed.",
                    { State: ExpertState.Ready } when lease.IsMissed =>
                        $"This machine has lost contact with governance. {status.Id} will answer again when contact is back.",
                    { State: ExpertState.Ready } when expert.HasStreams => $"{status.Id} answers in the mesh '{mesh}'. Press Ctrl+C to leave.",
                    { State: ExpertState.Ready } when asked.Contains(status.Id) => $"{status.Id} is waiting for the mesh.",
                    { State: ExpertState.Ready } => $"{status.Id} is loaded.",
                    { State: ExpertState.Unloaded } when hadLease => $"{status.Id} is available in the mesh '{mesh}' and is loaded on demand. Press Ctrl+C to leave.",
                    { State: ExpertState.Loading, Model: null } when expert.Digest is { IsCompleted: false } && time.GetElapsedTime(started) > TimeSpan.FromSeconds(2) =>
                        $"Computing the hash of the files of {status.Id}. This is done only once for each file.",
                    { State: ExpertState.Loading, Model: not null } when told.ContainsKey(status.Id) => $"{status.Id} is loading.",
                    _ => null,
                };
                if (now is not null && told.GetValueOrDefault(status.Id) != now)
                    say(told[status.Id] = now);
            }
            if (refused + rejected == experts.All.Count && !experts.IsStageHost && !experts.HasServer)
                throw new JoinRefusedException(
                    $"{(rejected > 0 ? "The mesh takes no model of this machine" : "No model of this machine can run")}. Run the command again with different --models.");
        }
    }
}
