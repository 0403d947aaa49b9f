using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Contracts.Labels;
using Mesh.Governance;
using Mesh.Platform.Files;

namespace Mesh.Features.Labels;

/// <param name="Completion">Whose answers they are; null: a quarantine.</param>
/// <param name="Keys">Of the values.</param>
/// <param name="Reason">Of a quarantine.</param>
public sealed record LabelRecord(string? Completion, IReadOnlyList<string> Keys, Label Label, string? Reason);

/// <summary>
/// One JSON object a line in <c>labels.jsonl</c> under <c>Mesh:Data</c>. When it is full it becomes <c>labels.old.jsonl</c>, and a new one begins with what is
/// quarantined: together they have all that is remembered. Without a data folder nothing is kept.
/// </summary>
public sealed partial class LabelJournal(IConfiguration configuration, ILogger<LabelJournal> log)
{
    private readonly string? _path = configuration["Mesh:Data"] is { Length: > 0 } data ? Path.Combine(data, "labels.jsonl") : null;
    private int _lines;

    /// <summary>Oldest first; a line that a crash cut off is passed over.</summary>
    public IReadOnlyList<LabelRecord> Read()
    {
        if (_path is null)
            return [];
        try
        {
            var newest = Lines(_path);
            _lines = newest.Length;
            return [.. Lines(Old(_path)).Concat(newest).Select(Parse).OfType<LabelRecord>()];
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            LogFault(fault.Message);
            return [];
        }
    }

    /// <param name="quarantined">What a new file begins with.</param>
    public void Append(LabelRecord record, Func<IEnumerable<LabelRecord>> quarantined)
    {
        if (_path is null)
            return;
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(_path)!);
            var lines = new List<LabelRecord> { record };
            if (_lines >= AnswerLabels.MaxAnswers + AnswerLabels.MaxQuarantined)
            {
                File.Move(_path, Old(_path), overwrite: true);
                lines.InsertRange(0, quarantined());
                _lines = 0;
            }
            File.AppendAllLines(_path, lines.Select(line => JsonSerializer.Serialize(line, LabelJson.Default.LabelRecord)));
            _lines += lines.Count;
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            LogFault(fault.Message);   // it is remembered as long as this router runs
        }
    }

    /// <summary>Once its records are kept elsewhere.</summary>
    public void Delete() => BestEffort.Try(() =>
    {
        File.Delete(Old(_path!));
        File.Delete(_path!);
        return _path;
    });

    private static string Old(string path) => Path.ChangeExtension(path, ".old.jsonl");

    private static string[] Lines(string path) => File.Exists(path) ? File.ReadAllLines(path) : [];

    private static LabelRecord? Parse(string line)
    {
        try
        {
            return JsonSerializer.Deserialize(line, LabelJson.Default.LabelRecord) is { Keys: { } keys } record && keys.All(key => key is not null) ? record : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    [LoggerMessage(LogLevel.Warning, "Failed to save the labels of answers; they will be lost at a restart: {Fault}")]
    private partial void LogFault(string fault);
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull, RespectNullableAnnotations = true,
    Converters = [typeof(SnakeCaseEnum<Label>)])]
[JsonSerializable(typeof(LabelRecord))]
public sealed partial class LabelJson : JsonSerializerContext;
