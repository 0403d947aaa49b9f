using System.Globalization;
using Mesh.Contracts.Experts;
using Mesh.Inference.Gguf;
using Mesh.Inference.Native;

namespace Mesh.Inference.Splitting;

/// <param name="Path">The file that has its bytes; null: they are zero.</param>
/// <param name="Start">Its first byte in that file.</param>
/// <param name="Scale">What its numbers are multiplied by.</param>
internal sealed record StageTensor(GgufTensor Tensor, string? Path, long Start = 0, float Scale = 1)
{
    public StageTensor Named(string name) => this with { Tensor = Tensor with { Name = name } };
}

/// <summary>Which of a model's tensors a stage has, and under which names.</summary>
internal sealed class StageTensors(GgufFile file, ModelFacts facts, StageRules rules)
{
    public const string Table = "token_embd.weight", Head = "output.weight", RopeFactors = "rope_freqs.weight", QueryNorm = ".attn_q_norm.weight";

    /// <summary>Q2_K, Q4_0 and F16: the smallest types for rows of their block sizes that every build and backend has.</summary>
    private static readonly uint[] SmallTypes = [10, 2, 1];

    private readonly ILookup<int?, StageTensor> _byLayer = file.Parts
        .SelectMany(part => part.Tensors.Select(tensor => new StageTensor(tensor, part.Path, part.DataStart + tensor.Offset))).ToLookup(source => LayerOf(source.Tensor));

    public StageTensor TokenTable => Outer(Table)!;

    public static int? LayerOf(GgufTensor tensor) =>
        tensor.Name.Split('.', 3) is ["blk", var number, _] && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var layer) ? layer : null;

    public IEnumerable<GgufTensor> OfLayer(int layer) => _byLayer[layer].Select(source => source.Tensor);

    /// <summary>In the order of the stage's file.</summary>
    public IEnumerable<StageTensor> Of(LayerRange range)
    {
        foreach (var (index, layer) in Enumerable.Range(range.First, range.Count).Concat(rules.Padding(range)).Index())
            foreach (var source in _byLayer[layer])
                yield return source.Named($"blk.{index}.{source.Tensor.Name.Split('.', 3)[2]}") with
                {
                    Path = index < range.Count ? source.Path : null,
                    Scale = source.Tensor.Name.EndsWith(QueryNorm, StringComparison.Ordinal) ? rules.QueryScale(range) : 1,
                };
        foreach (var source in BesideLayers(range.End == rules.Layers).Where(source => source.Tensor.Name != RopeFactors || rules.UsesRopeFactors(range)))
            yield return source;
    }

    /// <summary>llama.cpp wants token embeddings, and takes them as the head where there is none. So the head goes by their name.</summary>
    public IEnumerable<StageTensor> BesideLayers(bool isLast)
    {
        var others = _byLayer[null].Where(source => source.Tensor.Name is not (Table or Head));
        var head = isLast ? Outer(Head) ?? TokenTable : Zeros(HiddenTap.Vocabulary, type: 0);
        // gpt-oss must have both.
        return facts.Architecture == "gpt-oss"
            ? [.. others, head.Named(Head), Zeros(head.Tensor.Shape[^1], SmallTypes.First(type => facts.Embedding % GgufTensor.Block(type).Elements == 0))]
            : [.. others, head.Named(Table)];
    }

    private StageTensor? Outer(string name) => _byLayer[null].FirstOrDefault(source => source.Tensor.Name == name);

    private StageTensor Zeros(long rows, uint type)
    {
        var (elements, bytes) = GgufTensor.Block(type);
        return new(new(Table, [facts.Embedding, rows], type, 0, rows * facts.Embedding / elements * bytes), null);
    }
}
