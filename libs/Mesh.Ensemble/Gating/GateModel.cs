using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Contracts.Texts;

namespace Mesh.Ensemble.Gating;

/// <summary>
/// A trained gate, as <c>mesh train gate</c> writes it: for every token of the vocabulary and every expert, how much that token in the text speaks for that
/// expert, in nats, and how the evidence is weighed beside it. One JSON file; the weights are base64 of little-endian half-precision numbers, token by token.
/// Beside these weights, or without any, it may have a <see cref="QuestionMap"/>.
/// </summary>
public sealed class GateModel
{
    /// <summary>The file format of a gate without a <see cref="Question"/>.</summary>
    public const int Version = 1;

    /// <summary>That of a gate with one.</summary>
    public const int QuestionVersion = 3;

    /// <summary>That of a gate whose question map has a <see cref="ReaderProfile"/>.</summary>
    public const int ProfileVersion = 6;

    /// <summary>That of a gate whose profile has <see cref="MessageMap.Tasks"/>.</summary>
    public const int TaskVersion = 8;

    /// <summary>Bound of one weight, in nats: a file cannot make one token decide a whole text.</summary>
    public const float MostWeight = 16;

    private const int MostExperts = 4096;
    private const int MostBytes = 256 << 20;

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web) { WriteIndented = true, UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow };

    private readonly float[] _weights;

    /// <param name="experts">Names, each once; the columns of <paramref name="weights"/>.</param>
    /// <param name="weights">Token by token, <paramref name="experts"/> of them each, in nats. May be empty beside a <paramref name="question"/>.</param>
    /// <param name="biases">One an expert, in nats.</param>
    /// <exception cref="InvalidDataException">Something is out of range; the message says what.</exception>
    public GateModel(
        string tokenizer, IReadOnlyList<string> experts, float[] weights, IReadOnlyList<float> biases, double tokenDecay, double evidenceDecay, double evidenceWeight,
        QuestionMap? question = null)
    {
        (Tokenizer, Experts, _weights, Biases) = (tokenizer, experts, weights, biases);
        (TokenDecay, EvidenceDecay, EvidenceWeight, Question) = (tokenDecay, evidenceDecay, evidenceWeight, question);
        byte[] profile = [.. question?.Profile?.Samples ?? [], .. question?.Profile?.Messages?.Words?.Weights ?? []];
        Hash = Convert.ToHexStringLower(SHA256.HashData([.. MemoryMarshal.AsBytes(weights.AsSpan()), .. question?.Weights ?? [], .. profile]))[..16];
        Check(experts.Count is > 0 and <= MostExperts && experts.Distinct().Count() == experts.Count, $"it names {experts.Count} experts; 1 to {MostExperts} different ones are needed");
        Check((weights.Length > 0 || question is not null) && weights.Length % Math.Max(1, experts.Count) == 0, $"{weights.Length} weights do not fit {experts.Count} experts");
        Check(biases.Count == experts.Count && biases.All(b => Math.Abs(b) <= MostWeight), $"each expert needs one bias of at most {MostWeight} nats");
        Check(weights.All(w => Math.Abs(w) <= MostWeight), $"a weight is not a number of at most {MostWeight} nats");
        Check(tokenDecay is >= 0 and < 1 && evidenceDecay is >= 0 and < 1, "a decay must be at least 0 and below 1");
        Check(evidenceWeight is >= 0 and <= 100, $"the evidence weight is {evidenceWeight}; it must be 0 to 100");
        if (question?.Fault(experts) is { } fault)
            throw new InvalidDataException(fault);
    }

    /// <summary>Fingerprint of the tokenizer whose ids the weights are for.</summary>
    public string Tokenizer { get; }

    public IReadOnlyList<string> Experts { get; }

    /// <summary>The place of each of <see cref="Experts"/>.</summary>
    internal Dictionary<string, int> Columns => field ??= Experts.Index().ToDictionary(expert => expert.Item, expert => expert.Index);

    /// <summary>What speaks for each expert before anything was read, in nats.</summary>
    public IReadOnlyList<float> Biases { get; }

    /// <summary>0 for a gate that only reads questions.</summary>
    public int VocabularySize => _weights.Length / Experts.Count;

    /// <summary>Share of what the tokens said that is left after one more token.</summary>
    public double TokenDecay { get; }

    /// <summary>As <see cref="EnsembleOptions.EvidenceDecay"/>, fitted together with the weights.</summary>
    public double EvidenceDecay { get; }

    /// <summary>As <see cref="EnsembleOptions.EvidenceWeight"/>, fitted together with the weights.</summary>
    public double EvidenceWeight { get; }

    /// <summary>Null for a gate that goes by tokens alone.</summary>
    public QuestionMap? Question { get; }

    /// <summary>For people: what it was trained on and how good it was on what it was not trained on.</summary>
    public string? TrainedOn { get; private init; }

    /// <summary>Names the weights: another gate, another value.</summary>
    public string Hash { get; }

    /// <summary>One weight an expert, in nats.</summary>
    public ReadOnlySpan<float> Of(int token) => _weights.AsSpan(token * Experts.Count, Experts.Count);

    /// <summary>Who should answer a question.</summary>
    /// <param name="state">The reader's last hidden state after it, normalised.</param>
    /// <exception cref="ArgumentException">The state is of another model.</exception>
    public QuestionScores Read(ReadOnlySpan<float> state) => new(Chances(state), new(Question!.Reader, state.ToArray()), Question.AskedShare);

    /// <summary>For each of <see cref="Experts"/>, the probability that it is the one to answer.</summary>
    /// <inheritdoc cref="Read"/>
    public Dictionary<string, double> Chances(ReadOnlySpan<float> state) =>
        (Question ?? throw new InvalidOperationException("This gate has no question map.")).Chances(Experts, state);

    /// <param name="read">Gives the text of a file of at most so many bytes.</param>
    /// <exception cref="InvalidDataException">It is no gate file, of another version, or holds values out of range; the message names the file.</exception>
    public static GateModel Load(string path, Func<string, int, string> read)
    {
        string? text = null;
        try
        {
            text = read(path, MostBytes);
            var file = JsonFile.Parse<GateFile>(text, Json) ?? throw new InvalidDataException("it is empty");
            Check(file.Version is Version or QuestionVersion or ProfileVersion or TaskVersion,
                $"it has format version {file.Version}; this build reads versions {Version}, {QuestionVersion}, {ProfileVersion} and {TaskVersion}");
            Check(file.Version >= VersionFor(file.Question), $"it has a question map, which requires version {VersionFor(file.Question)}");
            Check(file.Weights.Length % 2 == 0, "its weights are truncated");
            var halves = MemoryMarshal.Cast<byte, Half>(file.Weights);
            var weights = new float[halves.Length];
            for (var i = 0; i < weights.Length; i++)
                weights[i] = (float)halves[i];
            return new(file.Tokenizer, file.Experts, weights, file.Biases, file.TokenDecay, file.EvidenceDecay, file.EvidenceWeight, file.Question) { TrainedOn = file.TrainedOn };
        }
        catch (Exception fault) when (fault is InvalidDataException or JsonException or IOException or UnauthorizedAccessException)
        {
            throw new InvalidDataException($"'{path}' is not a valid gate file: {(fault is JsonException ? JsonFault.Of(fault, text) : fault.Message)}", fault);
        }
    }

    /// <summary>Replaces the file as a whole, so that a reader sees the old or the new one.</summary>
    /// <param name="trainedOn">See <see cref="TrainedOn"/>.</param>
    public void Save(string path, string? trainedOn)
    {
        var temporary = path + ".new";
        using (var stream = File.Create(temporary))
        {
            Write(stream, trainedOn);
            stream.Flush(flushToDisk: true);
        }
        File.Move(temporary, path, overwrite: true);
    }

    /// <summary>The gate file itself.</summary>
    /// <param name="trainedOn">See <see cref="TrainedOn"/>.</param>
    public void Write(Stream stream, string? trainedOn)
    {
        var bytes = new byte[_weights.Length * 2];
        var halves = MemoryMarshal.Cast<byte, Half>(bytes.AsSpan());
        for (var i = 0; i < _weights.Length; i++)
            halves[i] = (Half)_weights[i];
        var version = VersionFor(Question);
        JsonSerializer.Serialize(stream, new GateFile(version, Tokenizer, Experts, Biases, TokenDecay, EvidenceDecay, EvidenceWeight, trainedOn, bytes, Question), Json);
    }

    private static int VersionFor(QuestionMap? question) =>
        question is null ? Version : question.Profile is null ? QuestionVersion : question.Profile.Messages?.Tasks is null ? ProfileVersion : TaskVersion;

    private static void Check(bool holds, string fault)
    {
        if (!holds)
            throw new InvalidDataException(fault);
    }

    private sealed record GateFile(
        [property: JsonRequired] int Version, [property: JsonRequired] string Tokenizer, [property: JsonRequired] IReadOnlyList<string> Experts,
        [property: JsonRequired] IReadOnlyList<float> Biases, [property: JsonRequired] double TokenDecay, [property: JsonRequired] double EvidenceDecay,
        [property: JsonRequired] double EvidenceWeight, string? TrainedOn, [property: JsonRequired] byte[] Weights,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] QuestionMap? Question = null);
}
