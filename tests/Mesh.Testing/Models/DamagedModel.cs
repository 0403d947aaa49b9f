namespace Mesh.Testing.Models;

/// <summary>Copies of a GGUF file of the architecture llama. Their headers are valid, so only a load or an answer shows the damage.</summary>
public static class DamagedModel
{
    /// <summary>As after a download that left a hole. It loads, and writes nonsense.</summary>
    public static byte[] WithHole(string path)
    {
        var bytes = File.ReadAllBytes(path);
        bytes.AsSpan(bytes.Length / 2, bytes.Length / 3).Clear();
        return bytes;
    }

    /// <summary>It loads, and its logits are not numbers.</summary>
    public static byte[] WithoutNumbers(string path)
    {
        var bytes = File.ReadAllBytes(path);
        bytes.AsSpan(bytes.Length * 2 / 3).Fill(0xFF);
        return bytes;
    }

    /// <summary>llama.cpp misses a tensor when it loads this.</summary>
    public static byte[] WithoutTensor(string path)
    {
        var bytes = File.ReadAllBytes(path);
        "blk.0.attn_x"u8.CopyTo(bytes.AsSpan(bytes.AsSpan().IndexOf("blk.0.attn_q.weight"u8)));
        return bytes;
    }
}
