using Mesh.Inference.Gguf;

namespace Mesh.Bench.Turns;

/// <summary>The bytes and multiply-adds of a model's matrices, and so the least time that a machine needs for them.</summary>
internal sealed class ModelCost
{
    private readonly (double Bytes, double Products) _dense, _experts, _output;
    private readonly double _activeShare;

    public ModelCost(string path)
    {
        var file = GgufFile.Read(path);
        var architecture = file.Text("general.architecture");
        var layers = file.Tensors.Where(tensor => tensor.Name.StartsWith("blk.", StringComparison.Ordinal) && tensor.Shape.Count > 1)
            .ToLookup(tensor => tensor.Name.Contains("_exps.", StringComparison.Ordinal));
        (_dense, _experts) = (Sum(layers[false]), Sum(layers[true]));
        // A token reads only one row of the embeddings, unless they are the output matrix too.
        _output = Sum([file.Tensors.FirstOrDefault(tensor => tensor.Name == "output.weight")
            ?? file.Tensors.First(tensor => tensor.Name == "token_embd.weight")]);
        _activeShare = file.Number($"{architecture}.expert_count") is > 0 and { } experts
            ? (file.Number($"{architecture}.expert_used_count") ?? experts) / (double)experts
            : 1;
    }

    /// <summary>The prompts are one batch, which gives the first tokens. Each further batch has a token of every user.</summary>
    public double MinSeconds(Work work, MachineLimit limit) => work.Calls.Sum(call =>
        BatchSeconds(call.Read, call.Users, limit) + (call.Written - 1) * BatchSeconds(call.Users, call.Users, limit));

    private static (double, double) Sum(IEnumerable<GgufTensor> tensors) =>
        (tensors.Sum(tensor => tensor.Bytes), tensors.Sum(tensor => tensor.Shape.Aggregate((a, b) => a * b)));

    private double BatchSeconds(int tokens, int outputs, MachineLimit limit)
    {
        // The share of the experts that at least one token chooses, if the tokens choose independently.
        var chosen = 1 - Math.Pow(1 - _activeShare, tokens);
        var bytes = _dense.Bytes + chosen * _experts.Bytes + _output.Bytes;
        var products = tokens * (_dense.Products + _activeShare * _experts.Products) + outputs * _output.Products;
        return Math.Max(bytes / limit.BytesPerSecond, products / limit.ProductsPerSecond);
    }
}
