using System.Text.Json;
using Mesh.Contracts.Observations;
using Mesh.Platform.Keys;

namespace Mesh.Features.Requests.Observing;

/// <summary>The newest ratings.</summary>
public static class FeedbackTail
{
    private const int MaxBytes = 1 << 20;

    /// <summary>Newest first, at most <see cref="RouterObservations.MostFeedback"/>.</summary>
    /// <param name="withTexts">Gets a user's id. Of the others, only the votes are shown.</param>
    public static async Task<IReadOnlyList<ObservedFeedback>> ReadAsync(
        IRatingLines ratings, Predicate<string?> withTexts, CancellationToken cancellationToken) =>
    [
        .. (await ratings.ReadNewestAsync(RouterObservations.MostFeedback, MaxBytes, cancellationToken))
            .Select(line => Parse(line, withTexts)).OfType<ObservedFeedback>(),
    ];

    private static ObservedFeedback? Parse(string line, Predicate<string?> withTexts)
    {
        try
        {
            using var document = JsonDocument.Parse(line);
            var root = document.RootElement;
            var user = Caller.IdOf(Field("key"), Field(IRatingLines.KeyFingerprint));
            var showsTexts = withTexts(user) && !root.TryGetProperty(IRatingLines.OwnMachines, out _);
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
