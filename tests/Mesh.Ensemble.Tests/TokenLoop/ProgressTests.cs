using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Simulation.Experts;

namespace Mesh.Ensemble.Tests.TokenLoop;

public sealed class ProgressTests
{
    private readonly ToyPool _pool = new(new() { TokenTimeout = TimeSpan.FromSeconds(100) });

    [Fact]
    public void Progress_is_that_of_the_slowest_voter()
    {
        Add("fast", seconds: 1);
        Add("slow", seconds: 5);
        Assert.Equal([(0, 0), (100, 5), (200, 10), (300, 15), (400, 20)], Follow());
    }

    [Theory, InlineData(false, 1), InlineData(true, 2)]
    public void A_prompt_that_advances_times_out_only_on_an_untrusted_machine(bool isUntrusted, int steps)
    {
        var reader = Add("busy", seconds: 40, isUntrusted: isUntrusted);
        _pool.Ask(ToyPool.Request(ToyPool.Prompt(1, 400), tokens: 1));
        Assert.Equal(steps, reader.Steps);
    }

    private List<(int Processed, int Seconds)> Follow()
    {
        var told = new List<(int, int)>();
        _pool.Ask(ToyPool.Request(ToyPool.Prompt(1, 400), tokens: 3) with
        {
            OnProgress = (progress, _) =>
            {
                told.Add((progress.Processed, (int)progress.Elapsed.TotalSeconds));
                return default;
            },
        });
        return told;
    }

    private Reader Add(string name, int seconds, bool isUntrusted = false)
    {
        var toy = new ToyExpert(ExpertId.Parse(name), new(30, 1), 4096);
        var reader = new Reader(toy, _pool.Time, TimeSpan.FromSeconds(seconds));
        var path = isUntrusted ? ModelSource.OnMachine(name).ModelPath : toy.Card.ModelPath;
        _pool.Put(new ExpertPeer(toy.Card with { ModelPath = path }, reader)
        {
            Standing = new() { IsOwn = !isUntrusted },
        });
        return reader;
    }

    private sealed class Reader(ToyExpert toy, TimeProvider time, TimeSpan perHundred) : IExpertChannel
    {
        private int _read;

        public int Steps { get; private set; }
        public ExpertId Expert => toy.Expert;
        public void Release(SessionId session) => toy.Release(session);

        public async ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
        {
            for (Steps++; _read < request.TokenCount; _read += 100)
            {
                request.OnProgress?.Invoke(new(request.Session, request.Turn, 0, _read));
                await Task.Delay(perHundred, time, cancellationToken);
            }
            await toy.StepAsync(request, reply, cancellationToken);
        }
    }
}
