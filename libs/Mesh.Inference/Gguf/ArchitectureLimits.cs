namespace Mesh.Inference.Gguf;

/// <summary>Where llama.cpp computes a wrong result without an error, or ends the process. See <c>tests/full every</c>.</summary>
internal static class ArchitectureLimits
{
    /// <summary>
    /// Its context may have only one sequence. PLaMo 2 mixes up the states of sequences that share a batch. DeepSeek V4 copies a sequence
    /// only at the next decode, and cannot move its cache to a context with more of them. MiniMax M3 drops its sparse attention.
    /// </summary>
    public static bool HasOneSequence(string architecture) => architecture is "plamo2" or "deepseek4" or "deepseek41" or "minimax-m3";

    /// <summary>Without flash attention it drops its sparse attention. llama.cpp would turn that off on a GPU that lacks a kernel.</summary>
    public static bool NeedsFlashAttention(string architecture) => architecture is "minimax-m3";

    /// <summary>llama.cpp reads the hidden states of these with the width of all their residual streams, past the tensor's end.</summary>
    public static bool CannotEmbed(string architecture) => architecture is "deepseek4" or "qwen4exp";
}
