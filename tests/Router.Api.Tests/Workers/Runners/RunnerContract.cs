using System.Net;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Inference.Experts;
using Mesh.Pools.Replicas;
using Mesh.Testing;
using Mesh.Tunnels;
using Microsoft.Extensions.Logging.Abstractions;

namespace Router.Api.Tests.Workers.Runners;

/// <summary>What the router's table gets from a runner with llama.cpp, whichever of the five hosts wraps it.</summary>
public abstract class RunnerContract(RunnerHost host)
{
    private static readonly ExpertSpec Spec = RunnerHost.Spec;
    private static readonly int[] Tokens = [40, 41];

    private DirectoryHost Router => host.Router;

    private Replica Row => Router.Table.Now.Find(new(host.Replica))!;

    private IRunner Runner => Router.Runners.Of(Row.Id);

    [Fact]
    public async Task Steps_and_embeddings_are_those_of_the_model_itself()
    {
        await using var model = await LlamaExpert.LoadAsync(Spec, new(), NullLogger.Instance, null, default);
        var (own, served) = (await StepAsync(model), await StepAsync(Row.Connection!));
        Row.Connection!.Release(served.Session);
        Assert.Equal(own.Distributions[0].Ids.ToArray(), served.Distributions[0].Ids.ToArray());
        var vectors = await Runner.EmbedAsync(Row.Id, EmbeddingCodec.Write([Tokens]), default);
        Assert.Equal(await model.EmbedAsync(Tokens, default), EmbeddingCodec.ReadVectors(vectors, 1)[0], (a, b) => Math.Abs(a - b) < 1e-4);
    }

    [Fact]
    public void The_model_computes_with_the_default_kernels() => Assert.StartsWith(OwnKernels.Default, Row.Card!.Kernels);

    [Fact]
    public async Task It_lists_and_gives_the_state_of_a_text()
    {
        var (request, reply, text) = (new StepRequest { Session = SessionId.New() }, new StepReply(), Enumerable.Range(50, 200).ToArray());
        request.Append(text);
        await Row.Connection!.StepAsync(request, reply, default);
        Row.Connection.Release(request.Session);
        Assert.Equal((StepStatus.Ok, true), (reply.Status, Row.Card!.SharesStates));
        var list = new StateStep(StateAction.List) { Text = text };
        Assert.NotEmpty(await AskAsync(list) ?? []);
        var read = new StateStep(StateAction.Read, list.Decode(reply.State)[0]);
        Assert.Equal(read.Length, (await AskAsync(read))?.Length);

        async Task<byte[]?> AskAsync(StateStep step)
        {
            await Row.Connection.StepAsync(new() { Session = SessionId.New(), State = step }, reply, default);
            return reply.State;
        }
    }

    [Fact]
    public async Task It_reports_the_progress_of_a_step_that_asks_for_it() => await ExpertChannelContract.AssertReportsAsync(Row.Connection!);

    [Fact]
    public async Task It_reaches_each_state_that_is_wanted()
    {
        var stream = Row.Connection!;
        Router.Residency.Unload([host.Replica]);
        await Signals.UntilAsync(() => Row is { State: ReplicaState.Inspected, Report: { UsedBytes: 0, Model: not null } });
        Assert.True(stream.Closed.IsCompleted);
        using var hold = Router.Residency.Hold([host.Replica], 0, null);
        await Signals.UntilAsync(() => Row is { State: ReplicaState.Ready, Report.UsedBytes: > 0 });
    }

    [Fact]
    public async Task It_pushes_its_sessions_as_they_come_and_go()
    {
        await Signals.UntilAsync(() => Row.Report is { ActiveSessions: 0 });
        var (before, reply) = (Row.Report!.Revision, await StepAsync(Row.Connection!));
        await Signals.UntilAsync(() => Row.Report is { ActiveSessions: 1 });
        Row.Connection!.Release(reply.Session);
        await Signals.UntilAsync(() => Row.Report is { ActiveSessions: 0 });
        Assert.InRange(before, 1, Row.Report!.Revision - 1);
    }

    [Fact]
    public async Task It_sends_the_tokenizer_that_its_card_names_and_the_hash_of_its_files()
    {
        var file = await FilePiece.ReceiveAsync((offset, token) => Runner.TokenizerAsync(Row.Id, offset, token), default);
        Assert.Equal(Row.Card!.TokenizerFile, Mesh.Workers.TokenizerFolder.HashOf(file));
        Assert.Equal(64, (await Runner.DigestAsync(Row.Id, default).WaitAsync(RunnerHost.Limit)).Length);
        Assert.Equal(64, (await Runner.IdentifyAsync(Row.Id, default).WaitAsync(RunnerHost.Limit)).Length);
    }

    [Fact]
    public async Task A_stream_that_is_lost_is_opened_again_and_its_sessions_are_released()
    {
        var lost = Row.Connection!;
        await StepAsync(lost);
        await Signals.UntilAsync(() => Row.Report is { ActiveSessions: 1 });
        await lost.DisposeAsync();
        await Signals.UntilAsync(() => Row is { State: ReplicaState.Ready, Report.ActiveSessions: 0 } row && row.Connection != lost);
    }

    [Fact]
    public async Task A_malformed_call_fails_alone()
    {
        await Assert.ThrowsAsync<ExpertUnreachableException>(() => Runner.EmbedAsync(Row.Id, [1, 2, 3], default));
        Assert.Equal(ExpertState.Ready, (await Runner.WantAsync(Row.Id, Wanted.Unchanged, null, default)).State);
    }

    private static async Task<StepReply> StepAsync(IExpertChannel channel)
    {
        var (request, reply) = (new StepRequest(), new StepReply());
        request.Reset(SessionId.New(), 1, 0);
        request.Append(Tokens);
        await channel.StepAsync(request, reply, default).AsTask().WaitAsync(RunnerHost.Limit);
        Assert.Equal(StepStatus.Ok, reply.Status);
        return reply;
    }

    public sealed class InProcess(DirectHost host) : RunnerContract(host), IClassFixture<DirectHost>
    {
        [Fact]
        public async Task A_replica_stays_when_it_leaves_its_runner_under_another_name()
        {
            var workers = (Mesh.Workers.IWorkers)Router.Runners;
            await workers.GiveUpAsync(Row with { Hosts = [Assert.Single(await workers.ListAsync(default)).Key] }, Wanted.Elsewhere, default);
            Assert.Equal(ExpertState.Ready, (await Runner.WantAsync(Row.Id, Wanted.Unchanged, null, default)).State);
        }
    }

    public sealed class AsActor(ActorHost host) : RunnerContract(host), IClassFixture<ActorHost>;

    public sealed class InChild(ChildHost host) : RunnerContract(host), IClassFixture<ChildHost>;

    public sealed class BehindTunnel(TunnelHost host) : RunnerContract(host), IClassFixture<TunnelHost>;

    public sealed class InFleet : RunnerContract, IClassFixture<FleetHost>
    {
        private readonly FleetHost _host;

        public InFleet(FleetHost host) : base(host) => _host = host;

        [Fact]
        public void The_gateway_has_only_read_the_model() =>
            Assert.True(Router.Status(Spec.Id.Value) is { IsParked: true, State: ExpertState.Unloaded, Model: not null, UsedBytes: 0 });

        [Fact]
        public async Task The_workers_own_port_does_not_lead_to_its_runner()
        {
            using var client = new HttpClient { BaseAddress = new(_host.Worker.Urls.First(url => url.Contains("127.0.0.1", StringComparison.Ordinal))) };
            foreach (var path in (string[])[FleetTunnel.CallPath, $"/experts/{_host.Replica}/stream"])
                Assert.Equal(HttpStatusCode.NotFound, (await client.PostAsync(new Uri(path, UriKind.Relative), null)).StatusCode);
        }
    }
}
