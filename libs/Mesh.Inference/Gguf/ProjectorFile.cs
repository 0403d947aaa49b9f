using System.Security.Cryptography;
using Mesh.Platform.Catalog;

namespace Mesh.Inference.Gguf;

/// <summary>The header of a projector (an <c>mmproj</c> file).</summary>
/// <param name="Type">As libmtmd names it.</param>
internal sealed record ProjectorFile(GgufFile File, string Type)
{
    private const int Samples = 256, SampleBytes = 4096;

    /// <summary>The types for images that the encoder's libmtmd has.</summary>
    internal static readonly string[] KnownTypes =
    [
        "mlp", "ldp", "ldpv2", "resampler", "adapter", "qwen2vl_merger", "qwen2.5vl_merger", "qwen3vl_merger", "qwen2.5o", "step3vl", "gemma3",
        "gemma3nv", "gemma4v", "gemma4uv", "phi4", "idefics3", "pixtral", "internvl", "llama4", "lfm2", "kimivl", "paddleocr", "lightonocr",
        "cogvlm", "janus_pro", "dots_ocr", "deepseekocr", "deepseekocr2", "glm4v", "youtuvl", "yasa2", "kimik25", "nemotron_v2_vl",
        "exaone4_5", "hunyuanvl", "minicpmv4_6", "mimovl", "minimax_m3", "granite4_vision",
    ];

    private static readonly Memo<string> Ids = new();

    /// <summary>A hash of pieces from all over the file. Reading all of it would delay models that never get an image.</summary>
    /// <exception cref="IOException">The file is gone.</exception>
    public string Id => Ids.Get(FileStamp.Of(File.Path).Id, () =>
    {
        using var file = System.IO.File.OpenHandle(File.Path);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var sample = new byte[SampleBytes];
        for (var at = 0L; at < File.Length; at += Math.Max(SampleBytes, File.Length / Samples))
            hash.AppendData(sample, 0, RandomAccess.Read(file, sample, at));
        return Convert.ToHexStringLower(hash.GetHashAndReset());
    });

    /// <exception cref="ModelLoadException">The file is missing, broken, or no projector for images.</exception>
    public static ProjectorFile Read(string path)
    {
        var file = GgufFile.Read(path);
        if (file.Text("general.architecture") != "clip")
            throw new ModelLoadException("It is a GGUF file, but not a projector.");
        if (file.Values.GetValueOrDefault("clip.has_vision_encoder") is not true)
            throw new ModelLoadException("It has no encoder for images.");
        var type = file.Text("clip.projector_type") ?? file.Text("clip.vision.projector_type")
            ?? throw new ModelLoadException("Its header does not name its type.");
        return KnownTypes.Contains(type) ? new(file, type) : throw new ModelLoadException(
            $"Its type '{Native.Architectures.Shown(type)}' is unknown to the image encoder. It needs a newer version of the mesh.");
    }

    /// <param name="key">Below <c>clip.vision</c>.</param>
    public int? Vision(string key) => File.Number($"clip.vision.{key}") is > 0 and <= 1 << 16 and var value ? (int)value : null;

    /// <exception cref="ModelLoadException">It was made for another model.</exception>
    public void CheckFits(ModelFacts model)
    {
        // In the oldest types, this key is the width of CLIP's own head. The encoder checks those when it starts.
        if (Type is not ("mlp" or "ldp" or "ldpv2" or "resampler" or "adapter") && Vision("projection_dim") is { } width && width != model.Embedding)
            throw new ModelLoadException($"It was made for a model of width {width}, but this model's width is {model.Embedding}. Use the projector that came with the model.");
        // Models of different families can have the same width, and would write nonsense.
        var family = Array.Find(["gemma3", "gemma4", "qwen3"], name => Type.StartsWith(name, StringComparison.Ordinal));
        if (family is not null && !model.Architecture.StartsWith(family == "qwen3" ? "qwen" : family, StringComparison.Ordinal))
            throw new ModelLoadException($"It was made for a {family} model, but this one is {model.Architecture}. Use the projector that came with the model.");
    }
}
