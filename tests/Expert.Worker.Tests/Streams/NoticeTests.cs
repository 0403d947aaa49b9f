using System.IO.Pipelines;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;
using Mesh.Runner.Experts;
using Mesh.Runner.Steps;

namespace Expert.Worker.Tests.Streams;

public sealed class NoticeTests : IAsyncLifetime
{
    private static readonly int[] Prompt = [.. Enumerable.Range(1, 40)];
    private WorkerApp _worker = null!;
    private HostedExpert _expert = null!;

    public async Task InitializeAsync()
    {
        _worker = await WorkerApp.StartAsync(new ScriptedLoader(), "--Mesh:Worker:DrainTimeout=00:05:00");
        _expert = await _worker.LoadAsync(Checkout.Spec("unix"));
    }

    public async Task DisposeAsync() => await _worker.DisposeAsync();

    [Fact]
    public async Task A_router_hears_of_the_sessions_and_prompts_of_another_one()
    {
        await using Line one = new(_expert), other = new(_expert);
        await one.SendAsync(frames => frames.Step(Steps.Request(1, Prompt)));
        await one.ExpectAsync(FrameKind.Step);
        Assert.Equal(1, (await other.ExpectAsync(FrameKind.OtherSessions)).ReadOtherSessions());
        var marks = new ulong[PromptMarks.Max];
        Assert.Equal(marks[..PromptMarks.Write(Prompt, marks)], (await other.ExpectAsync(FrameKind.Prompt)).ReadMarks(new ulong[PromptMarks.Max]).ToArray());

        await one.DisposeAsync();
        Assert.Equal(0, (await other.ExpectAsync(FrameKind.OtherSessions)).ReadOtherSessions());
    }

    [Fact]
    public async Task A_router_that_comes_later_hears_of_the_prompts_before_it()
    {
        await using Line first = new(_expert);
        await first.SendAsync(frames => frames.Step(Steps.Request(1, Prompt)));
        await first.ExpectAsync(FrameKind.Step);

        await using Line later = new(_expert);

        var marks = new ulong[PromptMarks.Max];
        Assert.Equal(marks[..PromptMarks.Write(Prompt, marks)], (await later.ExpectAsync(FrameKind.Prompt)).ReadMarks(new ulong[PromptMarks.Max]).ToArray());
    }

    [Fact]
    public async Task A_worker_that_stops_says_so_and_answers_its_sessions_until_they_are_released()
    {
        await using var router = new Line(_expert);
        await router.SendAsync(frames => frames.Step(Steps.Request(1, Prompt)));
        await router.ExpectAsync(FrameKind.Step);
        var draining = _worker.Experts.DrainAsync();
        await router.ExpectAsync(FrameKind.Leaving);

        var next = Steps.Request(1, 7);
        (next.Turn, next.Position) = (2, Prompt.Length);
        await router.SendAsync(frames => frames.Step(next));
        Assert.Equal(StepStatus.Ok, Assert.Single(Steps.Decode((await router.ExpectAsync(FrameKind.Step)).Payload)).Status);
        Assert.Equal((ExpertState.Draining, false), (_expert.State, draining.IsCompleted));

        await router.SendAsync(frames => frames.Release(new(1)));
        await router.ExpectAsync(FrameKind.Error);
        await router.DisposeAsync();
        await draining.WaitAsync(TimeSpan.FromMinutes(1));
    }

    [Fact]
    public async Task Numbers_and_marks_of_an_untrusted_machine_are_bounded()
    {
        var frames = new FrameBuffer();
        frames.OtherSessions(-1);
        frames.Prompt(new ulong[10_000]);
        var reader = new FrameReader(new MemoryStream(frames.Written.ToArray()));
        await reader.ReadAsync(default);
        Assert.Equal(StreamContract.MaxOtherSessions, reader.ReadOtherSessions());
        await reader.ReadAsync(default);
        Assert.Equal(PromptMarks.Max, reader.ReadMarks(new ulong[PromptMarks.Max]).Length);
    }

    /// <summary>A router's end of a stream.</summary>
    private sealed class Line : IAsyncDisposable
    {
        private readonly Pipe _asked = new(), _answered = new();
        private readonly FrameReader _frames;
        private readonly Task _serving;

        public Line(HostedExpert expert)
        {
            _frames = new(_answered.Reader.AsStream());
            _serving = new StepStream(expert, TimeProvider.System).RunAsync(_asked.Reader.AsStream(), _answered.Writer.AsStream(), default);
        }

        public async Task SendAsync(Action<FrameBuffer> write)
        {
            var frames = new FrameBuffer();
            write(frames);
            await _asked.Writer.WriteAsync(frames.Written);
        }

        public async Task<FrameReader> ExpectAsync(FrameKind kind)
        {
            using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));
            do
                Assert.True(await _frames.ReadAsync(deadline.Token));
            while (_frames.Kind == FrameKind.Heartbeat);
            Assert.Equal(kind, _frames.Kind);
            return _frames;
        }

        public async ValueTask DisposeAsync()
        {
            await _asked.Writer.CompleteAsync();
            await _serving;
        }
    }
}
