using Mesh.Contracts.Experts;
using Microsoft.Extensions.Time.Testing;
using Router.Api.Features.Audits;
using Router.Api.Tests.Workers;

namespace Router.Api.Tests.Features.Audits;

public sealed class AnswerPartsTests
{
    [Fact]
    public async Task A_model_whose_header_its_new_worker_still_reads_is_waited_for_but_not_for_ever()
    {
        using var read = new ManualResetEventSlim();
        await using var worker = await WorkerHost.StartAsync(new InstantLoader { Tokenizer = _ => $"{read.Wait(TimeSpan.FromMinutes(1))}" });
        var spec = WorkerHost.Spec("lexicon");
        await worker.ConfigureAsync(new(spec.Id), spec, default);
        var weights = new Dictionary<ExpertId, double> { [spec.Id] = 3 };
        var time = new FakeTimeProvider();
        var parts = new AnswerParts(new FakeExperts(), time, worker);

        var givenUp = parts.OfAsync(weights, default);
        time.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal(new(spec.Id, 10_000), Assert.Single(await givenUp));

        var waiting = parts.OfAsync(weights, default);
        read.Set();
        await worker.LoadAsync(spec);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Matches("^[0-9a-f]{64}$", Assert.Single(await waiting).Model);
    }
}
