using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Contracts.Texts;
using Mesh.Platform.Files;

namespace Mesh.Fieldprint.Audits;

/// <summary>
/// The greatest differences between equal models that compute otherwise: the band in which honest answers lie. <c>mesh fieldprint calibrate</c> measures it. All values are in
/// nats, above 0.
/// </summary>
/// <param name="Divergence">See <see cref="PrintComparison.Divergence"/>, and so on.</param>
public sealed record PrintLimits(double Divergence, double Worst, double First, double Score)
{
    /// <summary>The file format this build reads and writes.</summary>
    public const int Version = 1;

    /// <summary>A wider band would let everything pass.</summary>
    public const double Most = 4;

    /// <summary>Parameters. Honest answers of a larger model may differ by more than <see cref="Embedded"/> allows.</summary>
    public const long MostEmbedded = 10_000_000;

    /// <summary>Half of what a 4-bit copy of an embedded model says diverges by less than this.</summary>
    private const double FourBitCopy = 0.005;

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web) { WriteIndented = true, UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow };

    /// <summary>
    /// For the six embedded models and no others: the greatest difference between equal ones, and a little more. Each read 8 texts, in all 5,900 positions, with six kernels from
    /// SSE2 to AVX2, several batch shapes, and one and two threads.
    /// <para>
    /// Vulkan in half precision is further from the CPU: up to 0.0025, 0.17, 0.06 and 0.09 in 1,200 positions. The first two limits leave about twice that room.
    /// </para>
    /// <para>
    /// Other models differ by more: with this band SmolLM2-135M in Q4_1 would be accused in its first session.
    /// </para>
    /// </summary>
    public static PrintLimits Embedded { get; } = new(Divergence: 0.005, Worst: 0.3, First: 0.1, Score: 0.2);

    /// <summary>
    /// For all other models. SmolLM2-135M in Q4_1 read two texts, 200 positions in all, with four kernels from SSE2 to AVX2, in several batch shapes. Of 7,000 comparisons one in
    /// a hundred diverged by more than 0.06 nats, and none by more than 0.2; the others' greatest differences were 1.6, 0.5 and 1.6. In Q4_0 and Q8_0 it differs no more,
    /// and neither did it in 68 positions on Vulkan in half precision.
    /// <para>
    /// Only this model could be measured, so the band is wider. No session of 32 answers would be accused if all its differences were 2.5 times as great (and its divergences 6
    /// times); at 3 times some would.
    /// </para>
    /// <para>
    /// 32 answers show another training of the same model, one layer of 30 left out, half and twice the temperature, and 2 nats more on the second best token. They do not show
    /// 0.7 or 1.5 times the temperature, 1 nat more, or a copy in Q8_0; they did show one in Q4_0.
    /// </para>
    /// </summary>
    public static PrintLimits Larger { get; } = new(Divergence: 0.4, Worst: 2.5, First: 1, Score: 2.5);

    /// <summary>For people: what it was measured on.</summary>
    public string? MeasuredOn { get; init; }

    /// <summary>The band was chosen with GPUs in mind. A calibration compares CPU kernels only, and half precision on a GPU differs by more.</summary>
    public bool CoversGpus { get; init; }

    /// <summary>The built-in band for a model of so many parameters, on any device.</summary>
    public static PrintLimits For(long parameters) => parameters > MostEmbedded ? Larger : Embedded;

    /// <summary>
    /// In place of this measured band, where the expert or its reference model computes on a GPU. Nobody can check an expert's claim to one, so it buys no more than the
    /// built-in band, and nothing if this one <see cref="CoversGpus"/>.
    /// </summary>
    public PrintLimits OnGpu(long parameters) => CoversGpus ? this : AtLeastBuiltIn(parameters);

    /// <summary>In place of this measured band, where the calibration does not hold, as between two builds of llama.cpp.</summary>
    public PrintLimits AtLeastBuiltIn(long parameters)
    {
        var built = For(parameters);
        return new(Math.Max(Divergence, built.Divergence), Math.Max(Worst, built.Worst), Math.Max(First, built.First), Math.Max(Score, built.Score));
    }

    /// <summary>The band that holds all of these honest differences; never narrower than <see cref="Embedded"/>, since small differences in a few texts are luck.</summary>
    public static PrintLimits Around(IEnumerable<PrintComparison> honest) => honest.Aggregate(Embedded, (band, c) => new(
        Math.Max(band.Divergence, c.Divergence), Math.Max(band.Worst, c.Worst), Math.Max(band.First, c.First), Math.Max(band.Score, c.Score ?? 0)));

    /// <summary>Honest answers are as far apart as those of a 4-bit copy, so that the latter may not be found.</summary>
    public bool HidesCopies => Divergence > FourBitCopy;

    /// <summary>How far a comparison reaches, in bands: up to 1 lies within.</summary>
    public double Reach(PrintComparison comparison) => Math.Max(
        Math.Max(comparison.Divergence / Divergence, comparison.Worst / Worst), Math.Max(comparison.First / First, (comparison.Score ?? 0) / Score));

    /// <exception cref="InvalidDataException">It is no such file, of another version, or holds values out of range; the message names the file.</exception>
    public static PrintLimits Load(string path)
    {
        string? text = null;
        try
        {
            text = TextFile.Read(path);
            var file = JsonFile.Parse<LimitsFile>(text, Json) ?? throw new InvalidDataException("it is empty");
            if (file.Version != Version)
                throw new InvalidDataException($"it has format version {file.Version}; this build reads version {Version}");
            foreach (var (name, value) in new[] { ("divergence", file.Divergence), ("worst", file.Worst), ("first", file.First), ("score", file.Score) })
                if (!(value is > 0 and <= Most))
                    throw new InvalidDataException($"'{name}' is {value}; it must be above 0 and at most {Most}");
            return new(file.Divergence, file.Worst, file.First, file.Score) { MeasuredOn = file.MeasuredOn, CoversGpus = file.CoversGpus };
        }
        catch (Exception fault) when (fault is InvalidDataException or JsonException or IOException or UnauthorizedAccessException)
        {
            throw new InvalidDataException($"'{path}' is not a valid limits file: {(fault is JsonException ? JsonFault.Of(fault, text) : fault.Message)}", fault);
        }
    }

    /// <summary>Replaces the file as a whole, so that a reader sees the old or the new one.</summary>
    public void Save(string path)
    {
        var temporary = path + ".new";
        using (var stream = File.Create(temporary))
        {
            JsonSerializer.Serialize(stream, new LimitsFile(Version, Divergence, Worst, First, Score, MeasuredOn, CoversGpus), Json);
            stream.Flush(flushToDisk: true);
        }
        File.Move(temporary, path, overwrite: true);
    }

    private sealed record LimitsFile(
        [property: JsonRequired] int Version, [property: JsonRequired] double Divergence, [property: JsonRequired] double Worst, [property: JsonRequired] double First,
        [property: JsonRequired] double Score, string? MeasuredOn, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool CoversGpus = false);
}
