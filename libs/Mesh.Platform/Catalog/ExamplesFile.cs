using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Platform.Files;

namespace Mesh.Platform.Catalog;

/// <summary>
/// The file of <c>--examples</c>: <see cref="QuestionLines"/>, a JSON array, or JSON Lines. In JSON a question is a string, or an object with a <c>question</c>.
/// </summary>
public static class ExamplesFile
{
    /// <exception cref="CatalogException">It cannot be read or breaks a rule; the message names the file and the cause.</exception>
    public static ExampleQuestions Read(string path)
    {
        string?[] questions;
        try
        {
            questions = QuestionsOf(TextFile.Read(path).Trim(), path);
        }
        catch (Exception fault) when (fault is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            throw new CatalogException($"The examples cannot be read: {fault.Message}");
        }
        return questions.Length == 0 ? throw Wrong(path, $"is empty; it must have {ExampleQuestions.MinCount} to {ExampleQuestions.MaxCount} questions, one per line.")
            : ExampleQuestions.TryCreate(questions, out var examples, out var why) ? examples : throw Wrong(path, why);
    }

    /// <summary>A plain question may begin with a bracket too, so only the file's name makes it an error that something is not JSON.</summary>
    private static string?[] QuestionsOf(string text, string path)
    {
        var lines = QuestionLines.Content(text);
        JsonElement[] values = Parse(string.Join('\n', lines)) is { ValueKind: JsonValueKind.Array } array ? [.. array.EnumerateArray()] : [.. lines.Select(Parse)];
        // A table of one column may have quotes around each line, and around its heading.
        var isTable = Path.GetExtension(path).ToLowerInvariant() is ".csv" or ".tsv";
        var plain = isTable ? 0 : Array.FindIndex(values, value => value.ValueKind == JsonValueKind.Undefined);
        if (plain < 0)
            return [.. values.Select((value, i) => QuestionOf(value)
                ?? throw Wrong(path, $"has an entry that is neither a string nor an object with a 'question' (number {i + 1})."))];
        return Path.GetExtension(path).ToLowerInvariant() switch
        {
            ".json" => throw Wrong(path, "is not a valid JSON array."),
            ".jsonl" => throw Wrong(path, $"has a line that is not valid JSON (number {plain + 1})."),
            _ => LinesOf(lines, path, isTable),
        };
    }

    private static string[] LinesOf(string[] lines, string path, bool isTable)
    {
        try
        {
            return QuestionLines.Questions(lines, isTable);
        }
        catch (InvalidDataException fault)
        {
            throw Wrong(path, fault.Message);
        }
    }

    private static string? QuestionOf(JsonElement value)
    {
        try
        {
            return (value.ValueKind == JsonValueKind.Object && value.TryGetProperty("question", out var question) ? question : value).GetString();
        }
        catch (InvalidOperationException)
        {
            return null;
        }
    }

    /// <returns>Undefined: it is not JSON.</returns>
    private static JsonElement Parse(string text)
    {
        try
        {
            return JsonElement.Parse(text, new() { AllowTrailingCommas = true });
        }
        catch (JsonException)
        {
            return default;
        }
    }

    private static CatalogException Wrong(string path, string why) => new($"The examples file '{path}' {why}");
}
