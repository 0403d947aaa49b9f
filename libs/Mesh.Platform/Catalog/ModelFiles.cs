using System.Buffers.Binary;
using System.Text;
using System.Text.RegularExpressions;
using Mesh.Platform.Files;

namespace Mesh.Platform.Catalog;

/// <summary>Tells models from the GGUF files that lie beside them and cannot answer alone: projectors, draft heads, importance matrices, adapters and hidden files.</summary>
public static partial class ModelFiles
{
    private const RegexOptions Options = RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture;
    private const string Heads = "mtp|eagle3|dflash|dspark";

    /// <summary>Converters write the architecture and the type first.</summary>
    private const int HeaderBytes = 4096;

    /// <summary>The sizes come after the model's card, and before the vocabulary.</summary>
    private const int SizesBytes = 32 << 10;

    public static bool IsGguf(string path) => path.EndsWith(".gguf", StringComparison.OrdinalIgnoreCase);

    /// <param name="path">Within a repository or a folder, with '/'.</param>
    public static bool IsHidden(string path) => path.StartsWith('.') || path.Contains("/.", StringComparison.Ordinal);

    /// <summary>As far as the name says. A word such as MTP within a name does not make a draft head: whole models that include one are named so.</summary>
    /// <inheritdoc cref="IsHidden"/>
    public static bool HasModelName(string path)
    {
        var name = path[(path.LastIndexOf('/') + 1)..];
        // A model that was quantised with an importance matrix may say so, but it also says its quantisation.
        var isMatrix = name.Contains("imatrix", StringComparison.OrdinalIgnoreCase) && !Quantised().IsMatch(name);
        return IsGguf(name) && !IsHidden(path) && !isMatrix && !name.Contains("mmproj", StringComparison.OrdinalIgnoreCase) && !Companion().IsMatch(path);
    }

    /// <summary>Whether the file itself says that it is no model. One that cannot be read is left to its worker, which says why.</summary>
    internal static bool SaysItIsNoModel(FileInfo file)
    {
        var header = HeaderOf(file, stackalloc byte[HeaderBytes]);
        return TextOf(header, "general.type\b\0\0\0"u8) is "adapter" or "imatrix" or "mmproj"
            || ArchitectureOf(header) is "clip" or "eagle3" or "dflash" or HeadFiles.Architecture;
    }

    /// <summary>Whether the file can be read, and says that it is a LoRA adapter.</summary>
    public static bool IsAdapter(string path) =>
        TextOf(HeaderOf(new(Links.RealPath(path)), stackalloc byte[HeaderBytes]), "general.type\b\0\0\0"u8) is "adapter";

    /// <summary>Whether an architecture only embeds, such as <c>nomic-bert</c>. <c>pangu-embedded</c> is a chat model.</summary>
    public static bool IsEncoder(string architecture) => architecture.Contains("bert", StringComparison.Ordinal)
        || architecture.Contains("-embedding", StringComparison.Ordinal) || architecture.EndsWith("-embed", StringComparison.Ordinal);

    internal static bool SaysItIsEncoder(FileInfo file) => ArchitectureOf(HeaderOf(file, stackalloc byte[HeaderBytes])) is { } name && IsEncoder(name);

    internal static bool SaysItIsProjector(FileInfo file) => ArchitectureOf(HeaderOf(file, stackalloc byte[SizesBytes])) is "clip";

    internal static PairingFacts PairingOf(FileInfo file)
    {
        var header = HeaderOf(file, stackalloc byte[SizesBytes]);
        var (name, architecture) = (TextOf(header, "general.name\b\0\0\0"u8), ArchitectureOf(header));
        return architecture is "clip"
            ? new(name, TextOf(header, "clip.projector_type\b\0\0\0"u8) ?? TextOf(header, "clip.vision.projector_type\b\0\0\0"u8), NumberOf(header, "clip.vision.projection_dim"))
            : new(name, architecture, NumberOf(header, $"{architecture}.embedding_length{(architecture is HeadFiles.Architecture ? "_out" : "")}"));
    }

    private static uint? NumberOf(ReadOnlySpan<byte> header, string name)
    {
        var key = Encoding.UTF8.GetBytes(name + "\u0004\0\0\0");
        return header.IndexOf(key) is >= 0 and var at && BinaryPrimitives.TryReadUInt32LittleEndian(header[(at + key.Length)..], out var number) ? number : null;
    }

    private static string? ArchitectureOf(ReadOnlySpan<byte> header) => TextOf(header, "general.architecture\b\0\0\0"u8);

    private static Span<byte> HeaderOf(FileInfo file, Span<byte> buffer)
    {
        try
        {
            // A pipe has no length, and opening it would wait.
            if (file is not { Exists: true, Length: > 0 })
                return [];
            using var handle = File.OpenHandle(file.FullName, share: FileShare.ReadWrite | FileShare.Delete);
            return buffer[..RandomAccess.Read(handle, buffer, 0)];
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <param name="key">With GGUF's code for a text after it.</param>
    private static string? TextOf(ReadOnlySpan<byte> header, ReadOnlySpan<byte> key)
    {
        var value = header.IndexOf(key) is >= 0 and var at ? header[(at + key.Length)..] : [];
        return BinaryPrimitives.TryReadUInt64LittleEndian(value, out var length) && length <= (ulong)(value.Length - sizeof(ulong))
            ? Encoding.UTF8.GetString(value.Slice(sizeof(ulong), (int)length))
            : null;
    }

    // The word is the name of a folder, or the first of the file's name.
    [GeneratedRegex($"(^|/)({Heads}|imatrix|mmproj)(/|[-_.][^/]*$)", Options)]
    private static partial Regex Companion();

    [GeneratedRegex("[-_.]([IT]?Q[1-9]|MXFP4)", Options)]
    private static partial Regex Quantised();
}
