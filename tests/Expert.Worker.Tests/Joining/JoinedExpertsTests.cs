using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Mesh.Contracts.Experts;
using Mesh.Governance.Members;
using Mesh.Joining;
using Mesh.Joining.Dialling;
using Mesh.Joining.Fetching;
using Mesh.Joining.Replicas;
using Mesh.Platform.Catalog;
using Mesh.Runner.Experts;
using Mesh.Testing;
using Mesh.Tunnels;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Expert.Worker.Tests.Joining;

/// <summary>A gateway, and a machine with two models and room for one.</summary>
public sealed class JoinedExpertsTests : IAsyncLifetime
{
    private const long Budget = 15_000_000;
    private static readonly ExpertSpec Unix = Checkout.Spec("unix") with { Examples = ["a", "b", "c", "d", "e"] }, Code = Checkout.Spec("code");
    private readonly ScriptedLoader _loader = new() { MemoryBytes = 10_000_000 };
    private readonly TcpClient _line = new();
    private Func<ExpertStatus, ExpertStatus> _says = status => status;
    private WorkerApp _machine = null!, _gateway = null!;
    private WebApplication _endpoints = null!;

    private MachineRelay Relay => _gateway.Services.GetRequiredService<MachineRelay>();

    private MachineTunnels Tunnels => _gateway.Services.GetRequiredService<MachineTunnels>();

    [Fact]
    public async Task The_mesh_swaps_the_models_of_a_machine()
    {
        var (unix, code) = (await ReachAsync(Unix), await ReachAsync(Code));
        Assert.Equal((ExpertState.Ready, ExpertState.Unloaded), (unix.State, code.State));
        Assert.Equal((new MachineMemory("machine:sam", Budget), "machine:sam", TimeSpan.FromMinutes(5)), (code.Memory, code.Model!.ModelPath, code.KeepAlive));

        await Relay.WantAsync(Wanted.Unloaded, Remote(Unix));
        await Tunnels.UntilAsync(() => Status(Unix).State == ExpertState.Unloaded);
        var end = new TaskCompletionSource();
        _loader.OnLoad = _ => end.Task;
        await Relay.WantAsync(Wanted.Loaded, Remote(Code));
        Assert.True(Status(Code) is { State: ExpertState.Loading, Reason: null, Model: not null });
        end.SetResult();
        await Tunnels.UntilAsync(() => Status(Code).State == ExpertState.Ready);
        Assert.Equal((_loader.MemoryBytes, 1f, 0), (Status(Code).UsedBytes, Status(Code).Model!.TokensPerSecond, Status(Unix).UsedBytes));
    }

    [Fact]
    public async Task The_first_card_of_a_machine_has_the_digest_that_a_worker_finds_for_the_same_file()
    {
        var (unix, code) = (await ReachAsync(Unix), await ReachAsync(Code));
        var atWorker = await _gateway.LoadAsync(Unix with { Id = ExpertId.Parse("other"), ContextLength = 64 });
        Assert.Equal(await _gateway.Services.GetRequiredService<ModelIdentities>().DigestAsync(atWorker), unix.Model!.Digest);
        Assert.Matches("^[0-9a-f]{64}$", code.Model!.Digest);
        Assert.NotEqual(unix.Model.Digest, code.Model.Digest);
    }

    [Fact]
    public async Task The_examples_of_a_model_reach_the_gateway_in_its_card_and_are_no_news_while_they_stay()
    {
        Assert.Equal(Unix.Examples!, (await ReachAsync(Unix)).Model!.Examples!);
        Assert.Null((await ReachAsync(Code)).Model!.Examples);
        var experts = _endpoints.Services.GetRequiredService<JoinedExperts>();
        Assert.Equal(experts.Describe()[0].Model, experts.Describe()[0].Model);
    }

    [Fact]
    public void Given_examples_are_for_one_model_and_are_remembered_with_it()
    {
        using var folder = new TemporaryFolder();
        var examples = ExampleQuestions.OrNull(Unix.Examples)!;
        Assert.Same(examples, Assert.Single(JoinedExperts.Name("sam", Code.ModelPath, folder.Path, examples)).Examples);
        Assert.Contains("for one model", Assert.Throws<CatalogException>(() => JoinedExperts.Name("sam", $"{Unix.ModelPath};{Code.ModelPath}", folder.Path, examples)).Message);
        ServedModels.Keep(folder.Path, Code.ModelPath, examples);
        Assert.Equal(examples, ServedModels.RecallExamples(folder.Path));
        ServedModels.Keep(folder.Path, Unix.ModelPath);
        Assert.Null(ServedModels.RecallExamples(folder.Path));
    }

    [Fact]
    public async Task A_digest_that_is_none_is_dropped()
    {
        _says = status => status.Model is { } card ? status with { Model = card with { Digest = new('x', 64) } } : status;
        Assert.Null((await ReachAsync(Unix)).Model!.Digest);
    }

    [Fact]
    public async Task A_machine_cannot_claim_other_memory_or_impossible_numbers()
    {
        _says = status => status with { Memory = new("the router's", -1), UsedBytes = -5, Model = status.Model! with { MemoryBytes = long.MaxValue, BytesPerToken = -1 } };
        var status = await ReachAsync(Unix);
        Assert.Equal((new MachineMemory("machine:sam", 1), 0, 1L << 46, 0), (status.Memory, status.UsedBytes, status.Model!.MemoryBytes, status.Model.BytesPerToken));
    }

    /// <summary><c>mesh join</c> exits with 1 for this exception.</summary>
    [Fact]
    public async Task A_machine_gives_up_when_the_mesh_has_rejected_all_its_models()
    {
        var (experts, said) = (_endpoints.Services.GetRequiredService<JoinedExperts>(), new ConcurrentQueue<string>());
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        var telling = JoinedWorker.TellAsync(
            experts, Task.FromResult(new Hardware("cpu", [])), _machine.Node, new(_machine.Node, TimeProvider.System), "lab", said.EnqueueAndRaise,
            TimeSpan.FromMilliseconds(5), TimeProvider.System, limit.Token);
        experts.OnRejected(Unix.Id, "It was removed by a vote.");
        await Signals.UntilAsync(() => said.Contains("The mesh rejected unix: It was removed by a vote."));
        Assert.False(telling.IsCompleted);
        experts.OnRejected(Code.Id, "Its name is taken.");
        Assert.StartsWith("The mesh takes no model of this machine.", (await Assert.ThrowsAsync<JoinRefusedException>(() => telling)).Message, StringComparison.Ordinal);
    }

    public async Task InitializeAsync()
    {
        _machine = await WorkerApp.StartAsync(_loader, $"--Mesh:Worker:MemoryBudget={Budget}", "--Mesh:Worker:KeepAlive=5m");
        _gateway = await WorkerApp.StartAsync(new ScriptedLoader());
        var identities = _machine.Services.GetRequiredService<ModelIdentities>();
        var experts = new JoinedExperts("sam", [Unix, Code], _machine.Experts, identities);
        await experts.LoadAsync();
        await Task.WhenAll(experts.All.Select(identities.DigestAsync));
        Assert.All(experts.Describe(), status => Assert.NotNull(status.Model));
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton(experts);
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.Protocols = HttpProtocols.Http2));
        _endpoints = builder.Build();
        _endpoints.MapGet("/experts", () => experts.Describe().Select(_says));
        _endpoints.MapGet("/news", () => "ask again");
        _endpoints.MapOrders();
        await _endpoints.StartAsync();
    }

    public async Task DisposeAsync()
    {
        await _gateway.Experts.DrainAsync();
        _line.Dispose();
        await _endpoints.DisposeAsync();
        await _gateway.DisposeAsync();
        await _machine.DisposeAsync();
    }

    private static ExpertSpec Remote(ExpertSpec spec) => new() { Id = spec.Id, ModelPath = ModelSource.OnMachine("sam").ModelPath };

    private ExpertStatus Status(ExpertSpec spec) => Relay.Find(spec.Id)!.Status;

    private async Task<ExpertStatus> ReachAsync(ExpertSpec spec)
    {
        if (!_line.Connected)
        {
            var sam = new Machine("sam", "", [Unix.Id, Code.Id], Own: false);
            _gateway.Node.Configuration = new() { Mesh = "lab", Version = 2, Machines = [sam] };
            await _line.ConnectAsync(IPAddress.Loopback, new Uri(_endpoints.Urls.Single()).Port);
            _ = Tunnels.HoldAsync(sam, _line.GetStream(), CancellationToken.None);
        }
        await Relay.Reach(Remote(spec))!.Orders.WaitAsync(TimeSpan.FromMinutes(1));
        return Status(spec);
    }
}
