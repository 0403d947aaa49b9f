using System.Text.Encodings.Web;
using System.Text.Json;
using Mesh.Contracts.Texts;
using Mesh.Platform.Files;

namespace Mesh.Learning.Comparison;

/// <summary>What a trained gate says at the first token, one number for each expert, in nats.</summary>
/// <param name="Prior">From the question's tokens alone.</param>
/// <param name="Score">The prior and the evidence together.</param>
public sealed record GateScores(float[] Prior, float[] Score);

/// <summary>One question and what became of it. Every list has one entry for each expert of the table.</summary>
/// <param name="Right">1: that expert's answer was right, 0: it was not.</param>
/// <param name="Evidence">The evidence gate's score at the first token, in nats.</param>
/// <param name="Without">Entry i is of a gate that was trained before expert i came. No gate was trained on this question.</param>
public sealed record AnswerRow(string Domain, string Question, int[] Right, float[] Evidence, GateScores[] Without);

/// <summary>Who answers which question rightly, and what the gates say of it: enough to replay traffic without a model. The file is JSON, a row a line.</summary>
/// <param name="NewDomain">No gate was trained on questions of this domain.</param>
public sealed record AnswerTable(string[] Experts, string NewDomain, AnswerRow[] Rows)
{
    public const int MostExperts = 16;
    public const int MostBytes = 64 << 20;

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    /// <exception cref="InvalidDataException">It is no such table; the message names the file.</exception>
    /// <exception cref="IOException">It cannot be read.</exception>
    public static AnswerTable Load(string path)
    {
        var text = TextFile.Read(path, MostBytes);
        try
        {
            var table = JsonFile.Parse<AnswerTable>(text, Json);
            return (table is null ? "It is empty." : table.Fault()) is { } fault ? throw new InvalidDataException($"'{path}' is not a valid answer table. {fault}") : table!;
        }
        catch (JsonException fault)
        {
            throw new InvalidDataException($"'{path}' is not a valid answer table: {JsonFault.Of(fault, text)}", fault);
        }
    }

    /// <summary>Replaces the file as a whole.</summary>
    public void Save(string path)
    {
        var head = JsonSerializer.Serialize(new { Experts, NewDomain }, Json)[..^1];
        File.WriteAllText(path + ".new", $"{head},\"rows\":[\n{string.Join(",\n", Rows.Select(row => JsonSerializer.Serialize(row, Json)))}\n]}}\n");
        File.Move(path + ".new", path, overwrite: true);
    }

    /// <exception cref="ArgumentException">The table has no such expert.</exception>
    public int NumberOf(string expert) =>
        Array.IndexOf(Experts, expert) is >= 0 and var number ? number : throw new ArgumentException($"The table has no expert '{expert}'. It has {string.Join(", ", Experts)}.");

    /// <summary>The domain in which an expert is right most often.</summary>
    /// <inheritdoc cref="NumberOf"/>
    public string DomainOf(string expert)
    {
        var number = NumberOf(expert);
        return Rows.GroupBy(row => row.Domain).MaxBy(domain => domain.Average(row => row.Right[number]))!.Key;
    }

    private string? Fault()
    {
        if (Experts.Length is < 2 or > MostExperts || Experts.Any(string.IsNullOrEmpty) || Experts.Distinct().Count() < Experts.Length)
            return $"It must name 2 to {MostExperts} different experts.";
        if (Rows.Length == 0)
            return "It has no rows.";
        return Array.FindIndex(Rows, row => !Fits(row)) is >= 0 and var at ? $"Row {at + 1} does not have one valid entry for each of the {Experts.Length} experts." : null;
    }

    private bool Fits(AnswerRow? row) =>
        row is not null && row.Right.Length == Experts.Length && row.Right.All(right => right is 0 or 1) && Fits(row.Evidence)
        && row.Without.Length == Experts.Length && row.Without.All(gate => gate is not null && Fits(gate.Prior) && Fits(gate.Score));

    private bool Fits(float[] nats) => nats.Length == Experts.Length && nats.All(float.IsFinite);
}
