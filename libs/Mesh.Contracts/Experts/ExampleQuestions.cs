using System.Buffers;
using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Mesh.Contracts.Experts;

/// <summary>Questions of an expert's field, by which the gate knows it. Only valid lists exist, and two with the same questions are equal.</summary>
[JsonConverter(typeof(ExampleQuestionsConverter))]
public sealed class ExampleQuestions : IReadOnlyList<string>, IEquatable<ExampleQuestions>
{
    public const int MinCount = 5, MaxCount = 20, MaxLength = 500;

    private readonly string[] _questions;

    private ExampleQuestions(string[] questions) => _questions = questions;

    /// <summary>Given on purpose, it hides the examples of a source with a lower priority.</summary>
    public static ExampleQuestions None { get; } = new([]);

    public int Count => _questions.Length;

    public string this[int index] => _questions[index];

    /// <summary>Each question becomes one trimmed line. An empty list is <see cref="None"/>.</summary>
    /// <param name="fault">Completes a sentence whose subject is the list: "has 3 questions; ...".</param>
    public static bool TryCreate(IReadOnlyList<string?> given, [NotNullWhen(true)] out ExampleQuestions? examples, [NotNullWhen(false)] out string? fault)
    {
        (examples, fault) = (given.Count == 0 ? None : given as ExampleQuestions, null);
        if (examples is not null)
            return true;
        if (given.Count is < MinCount or > MaxCount)
        {
            fault = $"has {given.Count} {(given.Count == 1 ? "question" : "questions")}; it must have {MinCount} to {MaxCount}.";
            return false;
        }
        string[] lines = [.. given.Select(question => string.Join(' ', (question ?? "").Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)))];
        if ((fault = Enumerable.Range(0, lines.Length).Select(i => FaultAt(lines, i)).FirstOrDefault(found => found is not null)) is not null)
            return false;
        examples = new(lines);
        return true;
    }

    /// <summary>For what a machine, a file's header or a store says, where nobody could be told of a fault.</summary>
    public static ExampleQuestions? OrNull(IReadOnlyList<string?>? given) => given is not null && TryCreate(given, out var examples, out _) ? examples : null;

    public bool Equals(ExampleQuestions? other) => other is not null && _questions.AsSpan().SequenceEqual(other._questions);

    public override bool Equals(object? obj) => Equals(obj as ExampleQuestions);

    public override int GetHashCode() => HashCode.Combine(Count, _questions.FirstOrDefault());

    public IEnumerator<string> GetEnumerator() => ((IEnumerable<string>)_questions).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private static string? FaultAt(string[] lines, int i) => lines[i] switch
    {
        "" => $"has an empty question (number {i + 1}).",
        { Length: > MaxLength and var length } => $"has a question of {length} characters (number {i + 1}); the limit is {MaxLength}.",
        var line when !IsText(line) => $"has a question with a control character or invalid Unicode (number {i + 1}).",
        var line when Array.FindIndex(lines, 0, i, other => other.Equals(line, StringComparison.OrdinalIgnoreCase)) is >= 0 and var first =>
            $"has the same question twice (numbers {first + 1} and {i + 1}).",
        _ => null,
    };

    /// <summary>The GGUF reader marks a string that is not UTF-8 with U+FFFF.</summary>
    private static bool IsText(ReadOnlySpan<char> line)
    {
        for (int length; !line.IsEmpty; line = line[length..])
            if (Rune.DecodeFromUtf16(line, out var rune, out length) != OperationStatus.Done || Rune.IsControl(rune) || rune.Value == 0xFFFF)
                return false;
        return true;
    }
}

/// <summary>Reads anything but a valid list as null. So gateway and router each drop a machine's invalid claim, and keep the rest of its card.</summary>
public sealed class ExampleQuestionsConverter : JsonConverter<ExampleQuestions>
{
    public override ExampleQuestions? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        using var document = JsonDocument.ParseValue(ref reader);
        try
        {
            return document.RootElement.GetArrayLength() > ExampleQuestions.MaxCount ? null
                : ExampleQuestions.OrNull([.. document.RootElement.EnumerateArray().Select(question => question.GetString())]);
        }
        catch (InvalidOperationException)
        {
            return null;   // no array, no string, or half of a surrogate pair
        }
    }

    public override void Write(Utf8JsonWriter writer, ExampleQuestions value, JsonSerializerOptions options)
    {
        writer.WriteStartArray();
        foreach (var question in value)
            writer.WriteStringValue(question);
        writer.WriteEndArray();
    }
}

/// <summary>The examples that people gave an expert, in place of its own.</summary>
/// <param name="Questions">Empty: it has none.</param>
public sealed record GivenExamples(ExpertId Id, IReadOnlyList<string> Questions)
{
    public bool Equals(GivenExamples? other) => other is not null && Id == other.Id && (Questions ?? []).SequenceEqual(other.Questions ?? []);

    public override int GetHashCode() => Id.GetHashCode();
}
