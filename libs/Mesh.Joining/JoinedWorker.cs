using Mesh.Contracts.Experts;
using Mesh.Contracts.Settings;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Doors;
using Mesh.Governance.Http.Hosting;
using Mesh.Governance.Http.Joining;
using Mesh.Governance.Members;
using Mesh.Joining.Dialling;
using Mesh.Joining.Fetching;
using Mesh.Joining.Lending;
using Mesh.Joining.Local;
using Mesh.Joining.Replicas;
using Mesh.Ledger.Leases;
using Mesh.Platform.Catalog;
using Mesh.Platform.Paths;
using Mesh.Runner;
using Mesh.Runner.Http;
using Mesh.Splitting;
using Mesh.Splitting.StageHosting;
using Mesh.Tunnels;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using ServiceDefaults;

namespace Mesh.Joining;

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

    /// <summary>Runs the router of an own machine, with <see cref="Settings"/>. Null: it has none, and cannot answer alone.</summary>
    public RunLocalRouter? RunRouter { get; init; }

    /// <summary>For <see cref="Admission"/>: the machine fetches its models only once it runs.</summary>
    public bool DefersFetch { get; init; }

    internal JoinHooks Hooks { get; init; } = new();
}

/// <summary>A machine that joins the mesh of others: it hosts its models, dials the gateways and listens only on loopback. It needs neither Dapr nor a store.</summary>
public static class JoinedWorker
{
    internal const string OnlyAsks = "This machine serves no model. It stays, so that its programs can ask the mesh.";

    /// <summary>Until it is cancelled.</summary>
    /// <param name="say">Gets what happens, a line each, for people.</param>
    /// <exception cref="JoinRefusedException">The mesh does not let it in or puts it out, or it has no model that runs and that the mesh takes.</exception>
    /// <exception cref="HttpRequestException">No gateway is reached.</exception>
    /// <exception cref="InvalidDataException">The folder is another mesh's, or damaged.</exception>
    public static async Task RunAsync(JoinOptions options, Action<string> say, CancellationToken cancellationToken)
    {
        RefuseOldSettings(options);
        using var folder = (options.Token is { } token ? MachineFolder.Make(options.Folder, token) : MachineFolder.Open(options.Folder))
            ?? throw Admission.NotJoined(options.Folder);
        var joined = folder.Joined;
        var clock = new MeshClock(TimeProvider.System);
        using var identity = Admission.IdentityOf(folder);
        using var entrance = new Entrance(folder, new(joined.Mesh, joined.Authority), identity, clock, say) { Connect = options.Hooks.Connect };
        var (isNew, isNamed) = (options.Token is not null, options.Models is not null);
        if (!isNew && !isNamed && ServedModels.Recall(options.Folder) is { } last)
            options = options with { Models = last, Examples = options.Examples ?? ServedModels.RecallExamples(options.Folder) };
        var named = ReadNamed(options, joined.Machine);
        if (isNamed && OwnModels.Read(OwnModels.FileIn(options.Folder)) is { } own)
            (own with { Removed = [.. own.Removed.Except(named.Experts.Select(spec => spec.Id))] }).Write(OwnModels.FileIn(options.Folder));
        var known = isNew || !folder.WasAdmitted ? null : Membership.Read(options.Folder);
        // Other models take the place of those that the mesh knows.
        if (known is not null && isNamed && GivenPath.Here.ResolveAll(options.Models!) != ServedModels.Recall(options.Folder))
            known = new(known.Facts) { Door = known.Door };
        var isAhead = known is { IsOwn: true };
        var facts = isAhead ? known!.Facts : await entrance.ReachAsync(isNew, cancellationToken);
        for (known = (known ?? new(facts)) with { Facts = facts }; ;)
        {
            ExpertSpec[] fetched = isNew ? [] : [.. ServedModels.Fetched(options.Folder)
                .Where(spec => options.Models is null || known.Namings.GetValueOrDefault(spec.Id.Value)?.Tuning?.Names(joined.Machine) == true)];
            var models = new MachineModels(options.Folder, joined.Machine, known, named, fetched, say);
            await using var run = new MachineRun(options, folder, identity, models, entrance, clock, new BundledSummary(() => models.All, say).Say);
            if (!await run.RunAsync(isAhead, cancellationToken))
                return;
            known = models.Membership;
        }
    }

    /// <exception cref="SettingException">A setting has its old name.</exception>
    internal static void RefuseOldSettings(JoinOptions options)
    {
        var settings = new ConfigurationBuilder().AddEnvironmentVariables().AddCommandLine(options.Settings).Build();
        RenamedSettings.Refuse(setting => settings[setting]);
    }

    private static Catalogue ReadNamed(JoinOptions options, string machine)
    {
        if (options.Models is not { } models)
            return options.Examples is null ? Catalogue.Empty : throw new CatalogException(JoinOptions.ExamplesNeedModel);
        JoinedExperts.Name(machine, models, options.BaseDirectory, options.Examples);
        var specs = ModelCatalog.ReadAll(models, options.BaseDirectory).Experts;
        return new([.. specs.Select(spec => spec with { Examples = options.Examples ?? spec.Examples })], []);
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
            return await ServedModels.FetchAsync(options.Folder, entrance, worker.Services, null, say, cancellationToken);
        }
        catch (JoinRefusedException refused) when (hasDoor && refused.WhyNoModel is { } why)
        {
            say(why);
            say(OnlyAsks);
            return null;
        }
    }

    internal static WebApplication Build(
        JoinOptions options, string machine, IReadOnlyList<ExpertSpec> specs, MeshFacts facts, MeshClock clock, DialledListener listener, Action<string> say)
    {
        var builder = WebApplication.CreateBuilder([$"--contentRoot={AppContext.BaseDirectory}", .. options.Settings]);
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
        builder.Services.AddCleanStop();
        builder.AddMeshNode(NodeKind.Worker);
        builder.AddRunner();
        builder.Services.AddSingleton<IHostLifetime, CallersLifetime>();
        builder.Services.AddSingleton<IStreamGuard, DialledGuard>().AddSingleton<OnDemandLease>().AddSingleton<IConnectionListenerFactory>(listener);
        builder.Services.AddSingleton(new MachineRest(machine)).AddSingleton<MeshWork>().AddSingleton<LentModels>();
        builder.Services.AddSingleton(services => ActivatorUtilities.CreateInstance<JoinedExperts>(services, machine, specs));
        builder.Services.AddSingleton<ExpertFinder>(services => name => services.GetRequiredService<JoinedExperts>().Find(name.Value));
        var evicts = ServedModels.AreFetched(options.Folder, options.Models);
        builder.Services.AddSingleton<JoinedStages>().AddSingleton(services => ActivatorUtilities.CreateInstance<JoinedServers>(services, specs, say));
        builder.AddStages(services => ActivatorUtilities.CreateInstance<StageRunner>(
            services, machine, say, new WholeModels(AreKept: !evicts,
                evicts ? token => ActivatorUtilities.CreateInstance<ReplicaEviction>(services).RunAsync(token) : null)));
        builder.WebHost.ConfigureKestrel(listener.Listen);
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
                else if (expert.HasRemoteStreams)
                    asked.Add(status.Id);
                var now = status switch
                {
                    { State: ExpertState.Refused } => $"{status.Id} cannot run here: {status.Reason}",
                    _ when rejection is not null => $"The mesh rejected {status.Id}: {rejection}",
                    _ when experts.IsResting => null,
                    { State: ExpertState.Ready } when node.IsHalted => $"The mesh is halted. {status.Id} will answer again when it is resumed.",
                    { State: ExpertState.Ready } when lease.IsMissed =>
                        $"This machine has lost contact with governance. {status.Id} will answer again when contact is back.",
                    { State: ExpertState.Ready } when expert.HasRemoteStreams => $"{status.Id} answers in the mesh '{mesh}'. Press Ctrl+C to leave.",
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
