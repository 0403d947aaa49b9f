using System.Numerics.Tensors;
using System.Text.Json.Nodes;
using Mesh.Inference.Native;
using Mesh.Inference.Tokenizer;
using Mesh.Kernels.Products;
using Mesh.Testing;
using Mesh.Testing.Models;
using Xunit.Abstractions;

namespace Mesh.Inference.Tests.Kernels;

[Trait("Suite", "Full")]
public sealed class PerplexityTests(ITestOutputHelper output)
{
    /// <summary>Rounding moves each token's score by chance. Over 4,096 tokens, that alone moves a perplexity by up to 0.6 %.</summary>
    private const int Tokens = 12288, TextLength = 256;

    /// <summary>ggml would take larger batches of IQ4_XS.</summary>
    private const int BatchTokens = 64;

    /// <summary>Of SmolLM2's matrices, only ffn_down has rows of whole blocks of 256 weights. The other types are given to all.</summary>
    [SkippableTheory, MemberData(nameof(AgreementTests.Types), MemberType = typeof(AgreementTests))]
    public void SmolLM2_is_within_half_a_percent_of_ggml(WeightType type)
    {
        OwnKernels.SkipIfMissing();
        var tensors = type is WeightType.Q4_K or WeightType.Q5_K or WeightType.Q6_K or WeightType.IQ4_XS ? "ffn_down" : "weight";
        using var model = new QuantizedModel(TestModels.SmolLm(), $"{type}", tensors);
        using var tokenizer = ModelTokenizer.Load(model.Path);
        var lines = ((string[])["scripture", "unix", "lexicon"])
            .SelectMany(domain => File.ReadLines(Path.Combine(Checkout.Root, "models", "eval", $"{domain}.jsonl")));
        var tokens = tokenizer.Encode(string.Join('\n', lines.Select(line => (string?)JsonNode.Parse(line)!["text"])), parseSpecial: true)[..Tokens];
        using KernelContext ours = new(model.Path, KernelSource.Auto, OneThread), theirs = new(model.Path, KernelSource.Ggml, OneThread);

        var (actual, expected) = (Perplexity(ours, tokens), Perplexity(theirs, tokens));

        output.WriteLine($"{type}: {actual:0.000} against ggml's {expected:0.000}, {actual / expected - 1:+0.00 %;-0.00 %}");
        Assert.Contains(type, ours.Census.Own);
        Assert.Empty(ours.Census.Left);
        Assert.InRange(actual / expected, 0.995, 1.005);
    }

    /// <summary>Other tests run beside this one, and two threads would wait for each other.</summary>
    private static ContextParams OneThread(ContextParams parameters) => parameters with { Threads = 1, BatchThreads = 1 };

    private static double Perplexity(KernelContext reader, int[] tokens)
    {
        var (losses, probabilities) = (new List<double>(), new float[reader.VocabularySize]);
        foreach (var text in tokens.Chunk(TextLength))
        {
            reader.Context.Clear();
            for (var i = 0; i < text.Length - 1; i++)
            {
                if (i % BatchTokens == 0)
                    Assert.Equal(DecodeResult.Ok, reader.Decode(text.AsSpan(i, BatchTokens), position: i));
                TensorPrimitives.SoftMax(reader.Context.Logits(i % BatchTokens, probabilities.Length), probabilities);
                losses.Add(-Math.Log(probabilities[text[i + 1]]));
            }
        }
        return Math.Exp(losses.Average());
    }
}
