using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Platform.Files;

namespace Mesh.Joining.Lending;

/// <summary>What a machine has done for the mesh.</summary>
/// <param name="LayerMinutes">For which it held layers of split models. It does not see their requests and tokens.</param>
public sealed record LentWork(DateTimeOffset Since, long Requests = 0, long Tokens = 0, long LayerMinutes = 0);

/// <summary>What a running machine tells <c>mesh lend</c>.</summary>
/// <param name="Limits">Those that it follows. Null: it cannot read them.</param>
/// <param name="Rest">Why it rests. Null: it lends.</param>
/// <param name="IsHandingOver">It rests, but still has work or memory of the mesh.</param>
/// <param name="Unknown">What it cannot tell of being idle, for people. Empty: nothing. Null: it has not looked.</param>
public sealed record LendingReport(
    LentWork Gave, LendingLimits? Limits = null, string? Rest = null, bool IsHandingOver = false, string? Unknown = null);

/// <summary>The command writes the limits, and the machine its report. So neither needs the other to run, or a port.</summary>
/// <param name="folder">The machine's.</param>
public sealed class LendingFiles(string folder)
{
    public string LimitsPath { get; } = Path.Combine(folder, "lending.json");

    /// <summary>It lies where the end of the membership removes it.</summary>
    private string ReportPath => Path.Combine(folder, "nodes", "lent.json");

    /// <returns>Null: the file is damaged, or out of reach.</returns>
    public LendingLimits? ReadLimits() =>
        File.Exists(LimitsPath) ? Read(LimitsPath, text => JsonSerializer.Deserialize(text, LendingJson.Default.LendingLimits)) : new();

    /// <summary>A damaged file counts as one without limits.</summary>
    /// <exception cref="IOException">They were not stored.</exception>
    public LendingLimits ChangeLimits(Func<LendingLimits, LendingLimits> change)
    {
        using var held = FileLock.TakeWatched(LimitsPath + ".lock") ?? throw new IOException("Another `mesh lend` is changing the limits. Try again.");
        var limits = change(ReadLimits() ?? new());
        DurableFile.Write(LimitsPath, JsonSerializer.SerializeToUtf8Bytes(limits, LendingJson.Default.LendingLimits));
        return limits;
    }

    /// <returns>Null: there is none that can be read.</returns>
    public LendingReport? ReadReport() => Read(ReportPath, text => JsonSerializer.Deserialize(text, LendingJson.Default.LendingReport));

    /// <returns>False: the disk refuses it.</returns>
    internal bool TryWrite(LendingReport report) => BestEffort.Try(() =>
    {
        DurableFile.Write(ReportPath, JsonSerializer.SerializeToUtf8Bytes(report, LendingJson.Default.LendingReport));
        return report;
    }) is not null;

    private static T? Read<T>(string path, Func<string, T?> parse) where T : class
    {
        try
        {
            // On Windows, a reader that shares less would make the other side's rename fail.
            using var reader = new StreamReader(File.Open(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
            return parse(reader.ReadToEnd());
        }
        catch (Exception fault) when (fault is JsonException or IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(LendingReport))]
internal sealed partial class LendingJson : JsonSerializerContext;
