using Mesh.Contracts.Experts;
using Mesh.Inference.Experts;
using Mesh.Inference.Loading;
using Mesh.Inference.Tests.Gguf;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Inference.Tests.Loading;

public sealed class SharedWeightsTests : IDisposable
{
    private readonly string _file = Path.Combine(Path.GetTempPath(), $"mesh-weights-{Guid.NewGuid():N}.gguf");

    public SharedWeightsTests() => File.Copy(TestModels.Arithmetic, _file);

    public void Dispose() => File.Delete(_file);

    [Fact]
    public async Task Experts_on_one_file_use_one_copy_until_the_last_has_gone()
    {
        var both = await Task.WhenAll(LoadAsync("a"), LoadAsync("b"));
        Assert.Same(both[0].Weights, both[1].Weights);
        both[0].Dispose();
        both[0].Dispose();
        await using (var expert = await LlamaExpert.OpenAsync(both[1], NullLogger.Instance))
            Assert.Equal(Contracts.Steps.StepStatus.Ok, (await new Decoding.Session(expert).StepAsync(0, [1, 2])).Status);
        Assert.False(both[1].Weights.IsClosed);
        both[1].Dispose();
        Assert.True(both[1].Weights.IsClosed);
    }

    [Fact]
    public async Task Adapters_on_one_base_share_its_weights_and_change_only_their_own_expert()
    {
        int[] prompt = [1, 2, 3, 4, 5];
        using var adapter = new TemporaryFile().Write(LoraFile.Of("blk.0.attn_output.weight", width: 256, strength: 1));
        using var plain = await LoadAsync("plain");
        await using var one = await LlamaExpert.OpenAsync(plain, NullLogger.Instance);
        var before = await AnswerAsync(one);
        for (var n = 0; n < 3; n++)
        {
            var model = await LlamaModel.LoadAsync(Spec("adapted") with { Adapters = [new(adapter.Path)] }, new(), NullLogger.Instance);
            Assert.Same(plain.Weights, model.Weights);
            var adapted = await LlamaExpert.OpenAsync(model, NullLogger.Instance);
            model.Dispose();   // whatever goes first
            Assert.NotEqual(before, await AnswerAsync(adapted));
            Assert.Equal(before, await AnswerAsync(one));
            await adapted.DisposeAsync();
        }

        async Task<float[]> AnswerAsync(LlamaExpert expert)
        {
            var session = new Decoding.Session(expert);
            var answer = (await session.StepAsync(0, prompt)).Distributions[0].LogProbabilities.ToArray();
            session.Release();
            return answer;
        }
    }

    [Fact]
    public async Task A_file_that_was_replaced_is_loaded_anew()
    {
        using var old = await LoadAsync("a");
        File.SetLastWriteTimeUtc(_file, DateTime.UtcNow.AddMinutes(1));
        using var replaced = await LoadAsync("a");
        Assert.NotSame(old.Weights, replaced.Weights);
    }

    [Fact]
    public async Task Who_waits_for_a_load_that_is_cancelled_loads_it_himself()
    {
        using var cancel = new CancellationTokenSource();
        var cancelled = LlamaModel.LoadAsync(Spec("a"), new(), NullLogger.Instance, new Now(_ => cancel.Cancel()), cancel.Token);
        using var model = await LoadAsync("b");
        try
        {
            (await cancelled).Dispose();
        }
        catch (OperationCanceledException)
        {
            // Unless the other was first and loaded for both.
        }
        Assert.False(model.Weights.IsClosed);
    }

    private Task<LlamaModel> LoadAsync(string name) => LlamaModel.LoadAsync(Spec(name), new(), NullLogger.Instance);

    private ExpertSpec Spec(string name) => new() { Id = ExpertId.Parse(name), ModelPath = _file };

    private sealed class Now(Action<float> report) : IProgress<float>
    {
        public void Report(float value) => report(value);
    }
}
