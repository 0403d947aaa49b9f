using System.Text.RegularExpressions;
using Mesh.Platform.Catalog;

namespace Mesh.Hub.Names;

/// <summary>One model among the files of a repository: a GGUF file, or all parts of one that was split.</summary>
/// <param name="Parts">Paths in the repository, the first part first: that is the one which a mesh is given.</param>
internal sealed partial record ModelFile(IReadOnlyList<string> Parts)
{
    public string Path => Parts[0];

    /// <summary>As the file's name says it, or null.</summary>
    public string? Quantisation { get; } = QuantisationOf(WithoutPart(Parts[0]));

    /// <summary>Those of a repository or a folder, in the order of their names. A split one that lacks a part is none.</summary>
    public static IReadOnlyList<ModelFile> In(IEnumerable<string> files) =>
    [
        .. files.Where(f => ModelFiles.IsGguf(f) && !ModelFiles.IsHidden(f))
            .GroupBy(f => SplitFile.Of(f) is { } split ? split with { Part = 0 } : new(f, 0, 1))
            .Select(g => new ModelFile([.. g.Order(StringComparer.Ordinal)])).Where(m => m.Parts.Count == (SplitFile.Of(m.Path)?.Count ?? 1))
            .OrderBy(m => m.Path, StringComparer.Ordinal),
    ];

    /// <summary>The one that a name means, or null.</summary>
    public static ModelFile? Choose(HubName name, IReadOnlyList<ModelFile> models)
    {
        if (name.File is { } file)
            return models.FirstOrDefault(m => m.Parts.Contains(file))
                ?? models.FirstOrDefault(m => m.Parts.Contains(file, StringComparer.OrdinalIgnoreCase));
        var whole = Whole(models).Where(m => m.Path.StartsWith(name.Folder ?? "", StringComparison.Ordinal)).ToArray();
        if (name.Quantisation is { } wanted)
            return Quantised(wanted);
        // llama.cpp's order first. Unquantised files are the largest and come last.
        return Quantised(HubName.UsualQuantisation) ?? Quantised("Q8_0") ?? Having("Q4") ?? Having("FP4") ?? Having("Q") ?? whole.FirstOrDefault();

        ModelFile? Having(string part) => Array.Find(whole, m => m.Quantisation?.Contains(part, StringComparison.Ordinal) == true);

        // Unsloth's own mixes are called UD-Q4_K_XL, and people leave the first part out.
        ModelFile? Quantised(string quant) => Array.Find(whole, m => Same(m.Quantisation, quant)) ?? Array.Find(whole, m => Same(m.Quantisation, "UD-" + quant));
    }

    /// <summary>As <see cref="Choose"/>, among all models of a repository. Only that list can show that a file was renamed.</summary>
    /// <param name="had">What the name has meant so far. An update never changes the quantization.</param>
    public static ModelFile? ChooseOnHub(HubName name, IReadOnlyList<ModelFile> models, ModelFile? had)
    {
        if ((had?.Path ?? name.File) is not { } file)
            return Choose(name, models);
        if ((Choose(name.WithFile(file), models) ?? (name is { File: null, Quantisation: null } ? null : Choose(name, models))) is { } same)
            return same;
        // Whoever names a file means that file. A short name means a model, whatever its publisher calls the file.
        if (name.File is not null && !SuggestedModel.All.Any(model => model.Source == $"{name}"))
            return null;
        var wanted = QuantisationOf(WithoutPart(file));
        var closest = Whole(models)
            .Where(m => m.Path.StartsWith(name.Folder ?? "", StringComparison.Ordinal) && Family(m.Quantisation) == Family(wanted))
            .Where(m => Doubtful().IsMatch(file) || !Doubtful().IsMatch(m.Path))
            .GroupBy(m => m.Quantisation == wanted).MaxBy(group => group.Key);
        return closest?.ToArray() is [var only] ? only : null;
    }

    /// <summary>A quantization without the additions that publishers add and drop.</summary>
    public static string? Family(string? quantisation) => quantisation?.ToUpperInvariant().Replace("UD-", "").Replace("_MOE", "");

    /// <summary>The last one that a path names, or null.</summary>
    public static string? QuantisationOf(string path) => Quantisations().Matches(path) is [.., var last] ? last.Groups["quant"].Value.ToUpperInvariant() : null;

    /// <summary>The shortest name that means this one among the others.</summary>
    public HubName NameIn(string repository, IReadOnlyList<ModelFile> models) =>
        Quantisation is { } quant && new HubName(repository, quant) is var name && Choose(name, models)?.Path == Path ? name : new(repository, file: Path);

    /// <summary>The largest first, but unquantized ones last. What may be only a head counts only where there is nothing else.</summary>
    public static IEnumerable<(ModelFile File, long Bytes)> Quantizations(IReadOnlyList<ModelFile> models, Func<ModelFile, long> sizeOf) =>
        Whole(models).GroupBy(m => Doubtful().IsMatch(m.Path)).Take(1).SelectMany(alike => alike).Select(m => (File: m, Bytes: sizeOf(m)))
            .OrderBy(m => m.File.Quantisation is null or "BF16" or "F16" or "FP16" or "F32" or "FP32").ThenByDescending(m => m.Bytes);

    /// <summary>What people can choose from, for a message.</summary>
    public static string Choices(IReadOnlyList<ModelFile> models)
    {
        var whole = Whole(models);
        var quantisations = whole.Select(m => m.Quantisation).OfType<string>().Distinct().ToArray();
        return whole.Length == 0 ? "It has no GGUF file that is a model: look for a repository whose name ends with -GGUF."
            : quantisations.Length > 0 ? $"It has {string.Join(", ", quantisations)}."
            : $"It has {string.Join(", ", whole.Take(20).Select(m => m.Path))}.";
    }

    /// <summary>
    /// Those that can answer alone. Within a name, MTP means a model with such a head or only the head, so a file without the word goes first.
    /// The other kinds of heads are always files of their own: those words are part of a model's name only where every model has them.
    /// </summary>
    private static ModelFile[] Whole(IReadOnlyList<ModelFile> models)
    {
        var named = models.Where(m => ModelFiles.HasModelName(m.Path)).OrderBy(m => Doubtful().IsMatch(m.Path)).ToArray();
        return Array.FindAll(named, m => !Head().IsMatch(m.Path)) is { Length: > 0 } plain ? plain : named;
    }

    private static bool Same(string? a, string b) => string.Equals(a, b, StringComparison.OrdinalIgnoreCase);

    private static string WithoutPart(string file) => SplitFile.Of(file)?.Name ?? file[..^".gguf".Length];

    private const string Quants = "(UD-)?(I?Q[1-9](_[0-9A-Z]+)*|TQ[1-9]_[0-9]|MXFP4(_MOE)?|BF16|FP?16|FP?32)";

    [GeneratedRegex($"(?<=^|[-._/])(?<quant>{Quants})(?=$|[-._/])", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture)]
    private static partial Regex Quantisations();

    [GeneratedRegex("[-._](mtp|imatrix|draft|lora)[-._]", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Doubtful();

    [GeneratedRegex("[-._](eagle3|dflash|dspark)[0-9]?[-._]", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Head();
}
