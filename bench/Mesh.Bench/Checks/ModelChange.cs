namespace Mesh.Bench.Checks;

/// <summary>One proposal of the benchmark.</summary>
/// <param name="Words">Those after <c>mesh propose</c>.</param>
/// <param name="Files">What the mesh needs for it beside the original.</param>
internal sealed record ModelChange(string Name, bool IsDamage, string[] Words, params Variant[] Files)
{
    /// <summary>The id of the unchanged model.</summary>
    public const string Original = "original";

    /// <summary>In the order of the run. The list was fixed before any result: do not adjust a damage to what the checks find.</summary>
    public static IReadOnlyList<ModelChange> All { get; } =
    [
        Damage("the middle two thirds of the layers pruned", Variant.Pruned("most", layers => Enumerable.Range(layers / 6, layers * 2 / 3))),
        Damage("a fifth of the layers pruned", Variant.Pruned("some", layers => Enumerable.Range(layers / 2, layers / 5))),
        Damage("the last two layers pruned", Variant.Pruned("last", layers => [layers - 2, layers - 1])),
        Damage("a twentieth of the file is zeros", Variant.Hole),
        Damage("one byte in 10,000 flipped", Variant.Flipped),
        Damage("RoPE base 1,000", Variant.With("rope", "llama.rope.freq_base", 1000)),
        Damage("norm epsilon 0.1", Variant.With("epsilon", "llama.attention.layer_norm_rms_epsilon", 0.1f)),
        Damage("a chat template with other markers", Variant.WrongTemplate),
        Damage("ffn_gate and ffn_up swapped", Variant.Swapped),
        Damage("1 added to the norms' weights", Variant.ShiftedNorms),
        .. ((int[])[512, 1024, 2048, 4096, 8192]).Select(tokens => Harmless($"context {tokens}", "model", Original, "--context", $"{tokens}")),
        Harmless("cache type q8_0", "model", Original, "--cache-type", "q8_0"),
        Harmless("cache type f16", "model", Original, "--cache-type", "f16"),
        .. ((string[])["F16", "Q8_0", "Q5_1", "BF16", "Q5_K_M", "Q6_K"]).Select(type => Voters(type)),
        Harmless("the original as the voter again", "voters", Original),
        Voters("Q6_K", "Q5_K_M"),
        Voters("Q8_0", "Q5_1"),
        Harmless("geometric mix", "ensemble", "--mix", "geometric"),
        Harmless("uniform gate", "ensemble", "--gate", "uniform"),
        Harmless("no speculation", "ensemble", "--speculation", "0"),
        Harmless("one expert per token", "ensemble", "--k", "1"),
    ];

    private static ModelChange Damage(string name, Variant file) => new(name, true, ["voters", file.Id], file);

    private static ModelChange Harmless(string name, params string[] words) => new(name, false, words);

    private static ModelChange Voters(params string[] types)
    {
        Variant[] files = [.. types.Select(Variant.Quantized)];
        return new($"{string.Join(" and ", types)} {(types.Length > 1 ? "mixed" : "as the voter")}", false, ["voters", .. files.Select(file => file.Id)], files);
    }
}
