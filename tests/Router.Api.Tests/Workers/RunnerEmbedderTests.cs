using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Ensemble;
using Mesh.Ensemble.Experts;
using Mesh.Inference.Experts;
using Mesh.Workers;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Router.Api.Tests.Workers;

public sealed class RunnerEmbedderTests
{
    [Fact, Trait("Suite", "Full")]
    public async Task The_expert_embeds_as_its_model_does_in_turns_and_batches_that_stay_short()
    {
        await using var worker = await WorkerHost.StartAsync();
        var spec = WorkerHost.Spec("lexicon");
        var status = await worker.LoadAsync(spec);
        await using var reference = await LlamaExpert.LoadAsync(spec, new(), NullLogger.Instance);
        int[][] texts = [.. Enumerable.Range(1, 40).Select(n => Enumerable.Range(300, 10 * n % 400 + 1).ToArray())];
        var vectors = await Embedder(worker).EmbedAsync(new ExpertPeer(status.Model!, new Nobody(spec.Id)), texts, isRaw: false, default);
        Assert.Equal(40, vectors.Count);
        foreach (var n in (int[])[0, 31, 39])
        {
            var expected = await reference.EmbedAsync(texts[n]);
            for (var i = 0; i < expected.Length; i++)
                Assert.Equal(expected[i], vectors[n][i], 1e-3f);
        }
        var raw = (await Embedder(worker).EmbedAsync(new ExpertPeer(status.Model!, new Nobody(spec.Id)), [texts[0]], isRaw: true, default))[0];
        Assert.Equal((await reference.EmbedRawAsync(texts[0]))[0], raw[0], 1e-2f);
        var last = (await Embedder(worker).StatesAsync(new ExpertPeer(status.Model!, new Nobody(spec.Id)), [texts[2], texts[0]], default))[1][^1];
        Assert.Equal(1, last.Zip(await reference.LastStateAsync(texts[0]), (a, b) => a * b).Sum(), 1e-3f);
        Assert.InRange(last.Zip(vectors[0], (a, b) => a * b).Sum(), -1, 0.99f);
    }

    [Fact]
    public async Task An_expert_that_is_lost_is_a_503()
    {
        await using var worker = await WorkerHost.StartAsync(new InstantLoader());
        var status = await worker.LoadAsync(WorkerHost.Spec("lexicon"));
        worker.Lost = "Its worker is gone.";
        var fault = await Assert.ThrowsAsync<ApiException>(() =>
            Embedder(worker, TimeSpan.FromMilliseconds(50)).EmbedAsync(new ExpertPeer(status.Model!, new Nobody(status.Id)), [[1, 2]], isRaw: false, default));
        Assert.Equal(503, fault.Status);
        Assert.Contains("Its worker is gone.", fault.Message);
    }

    [Fact]
    public async Task Texts_wait_for_an_actor_that_is_lost_for_a_moment_but_the_gates_question_does_not()
    {
        await using var worker = await WorkerHost.StartAsync(new InstantLoader());
        var status = await worker.LoadAsync(WorkerHost.Spec("lexicon"));
        var expert = new ExpertPeer(status.Model!, new Nobody(status.Id));
        worker.Lost = "Its actor moves.";
        var fault = await Assert.ThrowsAsync<ApiException>(() => Embedder(worker).StatesAsync(expert, [[1, 2]], default));
        Assert.Contains("Its actor moves.", fault.Message);
        var vectors = Embedder(worker).EmbedAsync(expert, [[1, 2]], isRaw: false, default);
        Assert.False(vectors.IsCompleted);
        worker.Lost = null;
        Assert.Equal<float[]>([[1f, 0f]], await vectors);
    }

    [Fact]
    public async Task Texts_wait_for_an_expert_that_loads_on_its_new_worker()
    {
        var loader = new InstantLoader();
        await using var worker = await WorkerHost.StartAsync(loader);
        var spec = WorkerHost.Spec("lexicon");
        var status = await worker.LoadAsync(spec);
        await worker.HandlerOf(spec.Id).RetireAsync();
        var loaded = new TaskCompletionSource();
        loader.LoadGate = _ => loaded.Task;
        await worker.HandlerOf(spec.Id).ConfigureAsync(spec);
        Assert.Empty(await worker.HandlerOf(spec.Id).EmbedAsync(EmbeddingCodec.Write([new[] { 1, 2 }.AsMemory()])));
        // Loading is no failure, so it needs no grace.
        var vectors = Embedder(worker, TimeSpan.Zero).EmbedAsync(new ExpertPeer(status.Model!, new Nobody(spec.Id)), [[1, 2]], isRaw: false, default);
        loaded.SetResult();
        Assert.Equal<float[]>([[1f, 0f]], await vectors);
    }

    private static RunnerEmbedder Embedder(WorkerHost worker, TimeSpan? grace = null) =>
        new(LocalSidecar.ActorsOver(new LocalSidecar(worker)), Options.Create(new EnsembleOptions { NoExpertGrace = grace ?? TimeSpan.FromMinutes(5) }), TimeProvider.System);

    private sealed class Nobody(ExpertId id) : IExpertChannel
    {
        public ExpertId Expert => id;

        public ValueTask StepAsync(Mesh.Contracts.Steps.StepRequest request, Mesh.Contracts.Steps.StepReply reply, CancellationToken cancellationToken) => default;

        public void Release(Mesh.Contracts.Steps.SessionId session)
        {
        }
    }
}
