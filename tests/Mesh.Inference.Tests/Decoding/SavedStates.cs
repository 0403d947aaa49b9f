using Mesh.Contracts.Steps;
using Mesh.Inference.Experts;

namespace Mesh.Inference.Tests.Decoding;

/// <summary>What may happen to saved conversations.</summary>
internal static class SavedStates
{
    /// <summary>As a router copies a text between replicas, until one of them refuses.</summary>
    /// <returns>The bytes that were sent.</returns>
    public static async Task<long> CopyAsync(LlamaExpert from, LlamaExpert to, int[] text, CacheScope scope = default)
    {
        var sent = 0L;
        foreach (var (name, bytes, _) in (await from.States!.ListAsync(text, scope, default)).Where(block => !to.States!.Has(block.Name)))
            for (var offset = 0; offset < bytes; offset += 999)
            {
                var part = new byte[Math.Min(999, bytes - offset)];
                if (!from.States.TryRead(name, offset, part) || !to.States!.TryWrite(name, bytes, offset, part))
                    return sent;
                sent += part.Length;
            }
        return sent;
    }

    /// <summary>What a kill at this moment would leave.</summary>
    public static void CopyFiles(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (var file in Directory.GetFiles(from))
            try
            {
                File.Copy(file, Path.Combine(to, Path.GetFileName(file)));
            }
            catch (IOException)
            {
                // The expert is writing or replacing it.
            }
    }

    /// <summary>Some files get a wrong bit, lose their end, or get another file's content.</summary>
    public static void Damage(string folder, Random random)
    {
        var files = Directory.GetFiles(folder);
        foreach (var file in files.Where(_ => random.Next(3) == 0))
        {
            var (bytes, kind) = (File.ReadAllBytes(file), random.Next(4));
            bytes[random.Next(bytes.Length)] ^= 0x40;
            File.WriteAllBytes(file, kind == 0 ? bytes[..random.Next(bytes.Length)] : kind == 1 ? File.ReadAllBytes(files[0]) : bytes);
        }
    }
}
