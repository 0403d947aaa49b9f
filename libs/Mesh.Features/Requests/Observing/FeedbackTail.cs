using System.Text;
using System.Text.Json;
using Mesh.Contracts.Observations;
using Mesh.Platform.Keys;

namespace Mesh.Features.Requests.Observing;

/// <summary>The newest lines of the file of feedback.</summary>
public static class FeedbackTail
{
    private const int MaxBytes = 1 << 20;

    /// <summary>Newest first, at most <see cref="RouterObservations.MostFeedback"/>; what is no line of feedback, as one that was begun before a crash, is read past.</summary>
    /// <param name="withTexts">Gets a user's id. Of the others, only the votes are shown.</param>
    public static async Task<IReadOnlyList<ObservedFeedback>> ReadAsync(string path, Predicate<string?> withTexts, CancellationToken cancellationToken)
    {
        byte[] bytes;
        var isWhole = true;
        try
        {
            await using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, bufferSize: 0, useAsync: true);
            isWhole = file.Length <= MaxBytes;
            file.Position = Math.Max(0, file.Length - MaxBytes);
            bytes = new byte[Math.Min(file.Length, MaxBytes)];
            bytes = bytes[..await file.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, cancellationToken)];
        }
        catch (Exception none) when (none is FileNotFoundException or DirectoryNotFoundException)
        {
            return [];
        }
        var lines = new List<ObservedFeedback>();
        var end = bytes.Length;
        while (end > 0 && lines.Count < RouterObservations.MostFeedback)
        {
            var begin = bytes.AsSpan(0, end).LastIndexOf((byte)'\n') + 1;
            if ((begin > 0 || isWhole) && Parse(bytes.AsMemory(begin, end - begin), withTexts) is { } line)
                lines.Add(line);
            end = begin - 1;
        }
        return lines;
    }

    public static async Task<IReadOnlyList<ObservedFeedback>> ReadAsync(
        ISharedRatings ratings, Predicate<string?> withTexts, CancellationToken cancellationToken) =>
    [
        .. (await ratings.ReadNewestAsync(RouterObservations.MostFeedback, MaxBytes, cancellationToken))
            .Select(line => Parse(Encoding.UTF8.GetBytes(line), withTexts)).OfType<ObservedFeedback>(),
    ];

    private static ObservedFeedback? Parse(ReadOnlyMemory<byte> line, Predicate<string?> withTexts)
    {
        try
        {
            using var document = JsonDocument.Parse(line);
            var root = document.RootElement;
            var user = Caller.IdOf(Field("key"), Field(IRatingFile.KeyFingerprint));
            var showsTexts = withTexts(user) && !root.TryGetProperty(IRatingFile.OwnMachines, out _);
            return new(root.GetProperty("completion_id").GetString()!, root.GetProperty("at").GetDateTimeOffset(), root.GetProperty("vote").GetString() == "up", Text("prompt"), Text("answer"), Text("comment"));

            string? Text(string name) => showsTexts ? ObservedText.Cut(root.GetProperty(name).GetString()) : null;

            string? Field(string name) => root.TryGetProperty(name, out var value) ? value.GetString() : null;
        }
        catch (Exception fault) when (fault is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            return null;
        }
    }
}
