namespace Mesh.Inference.Gguf;

/// <summary>The names of llama.cpp's <c>llama_ftype</c>.</summary>
internal static class Quantization
{
    private static readonly string[] Names =
    [
        "F32", "F16", "Q4_0", "Q4_1", "", "", "", "Q8_0", "Q5_0", "Q5_1",
        "Q2_K", "Q3_K_S", "Q3_K_M", "Q3_K_L", "Q4_K_S", "Q4_K_M", "Q5_K_S", "Q5_K_M", "Q6_K", "IQ2_XXS",
        "IQ2_XS", "Q2_K_S", "IQ3_XS", "IQ3_XXS", "IQ1_S", "IQ4_NL", "IQ3_S", "IQ3_M", "IQ2_S", "IQ2_M",
        "IQ4_XS", "IQ1_M", "BF16", "", "", "", "TQ1_0", "TQ2_0", "MXFP4_MOE",
    ];

    /// <summary>Empty where the header names none that is known.</summary>
    public static string Of(GgufFile file) => file.Number("general.file_type") is { } type and >= 0 && type < Names.Length ? Names[type] : "";
}
