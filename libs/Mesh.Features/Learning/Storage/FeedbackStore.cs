using System.Runtime.CompilerServices;
using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Learning.Lessons;

namespace Mesh.Features.Learning.Storage;

/// <summary>Who rated which answer, and when. The members mean the same as in <see cref="Lesson"/>.</summary>
public readonly record struct Rating(string Person, string? KeyFingerprint, string Answer, DateTimeOffset At);

/// <summary>What people thought of answers, each as one line of JSON.</summary>
public interface IFeedbackStore
{
    /// <summary>The line is durable when this returns.</summary>
    /// <exception cref="ApiException">507: the store has reached its limit.</exception>
    Task AppendAsync(ReadOnlyMemory<byte> line, CancellationToken cancellationToken);

    /// <summary>Oldest first.</summary>
    IAsyncEnumerable<string> ReadAsync(Func<Rating, bool> isMeant, CancellationToken cancellationToken);

    /// <returns>How many there were.</returns>
    Task<int> RemoveAsync(Func<Rating, bool> isMeant, CancellationToken cancellationToken);
}

/// <summary>What people thought of answers: one JSON object a line in <c>feedback.jsonl</c> under <c>Mesh:Data</c>. Lines go only when people take them back.</summary>
public sealed class FeedbackStore(IConfiguration configuration) : IFeedbackStore, IRatingFile, IDisposable
{
    public const string KeyFingerprint = IRatingFile.KeyFingerprint;
    public const long MaxFileBytes = 1L << 30;

    private readonly SemaphoreSlim _turn = new(1, 1);

    public string FilePath { get; } = Path.Combine(
        configuration["Mesh:Data"] is { Length: > 0 } data ? data : Path.Combine(AppContext.BaseDirectory, ".mesh"), "feedback.jsonl");

    /// <summary>Appends one line; it is on disk when this returns.</summary>
    /// <exception cref="ApiException">507: the file has reached its limit.</exception>
    public async Task AppendAsync(ReadOnlyMemory<byte> line, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(FilePath)!);
            await using var file = new FileStream(FilePath, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.Read, bufferSize: 0);
            file.Seek(0, SeekOrigin.End);
            if (file.Position + line.Length + 1 > MaxFileBytes)
                throw new HttpException(StatusCodes.Status507InsufficientStorage, "The feedback file is full.", code: "storage_full");
            // One write, so that a crash leaves at most the last line unfinished.
            await file.WriteAsync((byte[])[.. EndOfCutLine(file), .. line.Span, (byte)'\n'], cancellationToken);
            file.Flush(flushToDisk: true);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Oldest first. A slow reader holds up nobody who writes.</summary>
    public async IAsyncEnumerable<string> ReadAsync(Func<Rating, bool> isMeant, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (!File.Exists(FilePath))
            yield break;
        using var reader = new StreamReader(new FileStream(FilePath, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
        while (await reader.ReadLineAsync(cancellationToken) is { } line)
            if (Holds(line, isMeant) == true)
                yield return line;
    }

    /// <summary>Writes the file anew without some lines, and returns how many they were. A crash leaves the old file or the new one.</summary>
    public async Task<int> RemoveAsync(Func<Rating, bool> isMeant, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        var (made, removed) = (FilePath + ".new", 0);
        try
        {
            if (!File.Exists(FilePath))
                return 0;
            await using (var file = File.Create(made))
            {
                await using var writer = new StreamWriter(file, leaveOpen: true) { NewLine = "\n" };
                // A line that a crash cut off goes too: nobody can read it, and it may be this person's.
                await foreach (var line in File.ReadLinesAsync(FilePath, cancellationToken))
                    if (Holds(line, isMeant) != false)
                        removed++;
                    else
                        await writer.WriteLineAsync(line);
                await writer.FlushAsync(cancellationToken);
                file.Flush(flushToDisk: true);
            }
            if (removed > 0)
                File.Move(made, FilePath, overwrite: true);
            return removed;
        }
        finally
        {
            if (File.Exists(made))
                File.Delete(made);
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();

    /// <summary>Else the next line would be one with what a crash left, and nobody could read it.</summary>
    private static byte[] EndOfCutLine(FileStream file)
    {
        Span<byte> last = [(byte)'\n'];
        if (file.Position > 0)
            RandomAccess.Read(file.SafeFileHandle, last, file.Position - 1);
        return last[0] == '\n' ? [] : [(byte)'\n'];
    }

    /// <summary>Null for what is no line of feedback.</summary>
    private static bool? Holds(string line, Func<Rating, bool> isMeant) => RatingOf(line) is { } rating ? isMeant(rating) : null;

    /// <inheritdoc cref="Holds"/>
    public static Rating? RatingOf(string line)
    {
        try
        {
            using var document = JsonDocument.Parse(line);
            var root = document.RootElement;
            return new(
                root.GetProperty("key").GetString() ?? Lesson.Anybody, root.TryGetProperty(KeyFingerprint, out var key) ? key.GetString() : null,
                root.GetProperty("completion_id").GetString() ?? "", root.GetProperty("at").GetDateTimeOffset());
        }
        catch (Exception fault) when (fault is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            return null;
        }
    }
}
