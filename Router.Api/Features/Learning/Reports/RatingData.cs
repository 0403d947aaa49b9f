using System.Runtime.CompilerServices;
using System.Text.Json;
using Mesh.Learning.Evaluation;
using Mesh.Platform.Keys;
using Router.Api.Features.Learning.Storage;
using Router.Api.Features.Learning.Teaching;
using Router.Api.Http.Security;
using Router.Api.State;

namespace Router.Api.Features.Learning.Reports;

/// <summary>Ratings as they came, with their texts.</summary>
internal sealed class RatingData(IFeedbackStore store, ApiKeys keys) : IUserData, IAnswerData
{
    public string Name => "ratings";

    public async Task<IReadOnlyCollection<string>> ListOwnersAsync(CancellationToken cancellationToken)
    {
        var owners = new HashSet<string?>();
        await store.ReadAsync(Note, cancellationToken).CountAsync(cancellationToken);
        return [.. owners.OfType<string>()];

        bool Note(Rating rating)
        {
            owners.Add(Caller.IdOf(rating.Person, rating.KeyFingerprint));
            return false;
        }
    }

    public IAsyncEnumerable<JsonElement> ExportAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken) =>
        store.ReadAsync(FeedbackChoice.Of(keys.CallerOf(ids)).Holds, cancellationToken).Select(line => JsonElement.Parse(line));

    public Task<int> DeleteAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken) =>
        store.RemoveAsync(FeedbackChoice.Of(keys.CallerOf(ids)).Holds, cancellationToken);

    /// <summary>Their training examples have no text, and stay.</summary>
    public async Task ForgetAsync(IReadOnlyList<string> owners, IReadOnlySet<string> answers, CancellationToken cancellationToken)
    {
        var own = FeedbackChoice.Of(keys.CallerOf(owners));
        // Few answers are rated, and a removal writes the whole file.
        if (await store.ReadAsync(IsMeant, cancellationToken).AnyAsync(cancellationToken))
            await store.RemoveAsync(IsMeant, cancellationToken);

        bool IsMeant(Rating rating) => answers.Contains(rating.Answer) && own.Holds(rating);
    }
}

/// <summary>What was learned from ratings.</summary>
internal sealed class LessonData(LessonBook book, Teacher teacher, ApiKeys keys) : IUserData
{
    public string Name => "training_examples";

    /// <summary>Each comes from a rating, which names its owner.</summary>
    public Task<IReadOnlyCollection<string>> ListOwnersAsync(CancellationToken cancellationToken) => Task.FromResult<IReadOnlyCollection<string>>([]);

    public async IAsyncEnumerable<JsonElement> ExportAsync(IReadOnlyList<string> ids, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await book.RefreshAsync(whole: false, cancellationToken);
        foreach (var lesson in book.Lessons.Where(FeedbackChoice.Of(keys.CallerOf(ids)).Holds))
            yield return JsonSerializer.SerializeToElement(lesson, LearningJson.Default.Lesson);
    }

    public Task<int> DeleteAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken) =>
        teacher.ForgetAsync(FeedbackChoice.Of(keys.CallerOf(ids)).Holds, cancellationToken);
}
