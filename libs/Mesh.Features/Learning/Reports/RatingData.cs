using System.Runtime.CompilerServices;
using System.Text.Json;
using Mesh.Accounts.Keys;
using Mesh.Features.Learning.Storage;
using Mesh.Features.Learning.Teaching;
using Mesh.Learning.Evaluation;
using Mesh.Platform.Keys;
using Mesh.Store;

namespace Mesh.Features.Learning.Reports;

/// <summary>Ratings as they came, with their texts.</summary>
public sealed class RatingData(IFeedbackStore store, ApiKeys keys) : IUserData, IAnswerData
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
public sealed class TrainingData(TrainingSet examples, Trainer trainer, ApiKeys keys) : IUserData
{
    public string Name => "training_examples";

    /// <summary>Each comes from a rating, which names its owner.</summary>
    public Task<IReadOnlyCollection<string>> ListOwnersAsync(CancellationToken cancellationToken) => Task.FromResult<IReadOnlyCollection<string>>([]);

    public async IAsyncEnumerable<JsonElement> ExportAsync(IReadOnlyList<string> ids, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await examples.RefreshAsync(whole: false, cancellationToken);
        foreach (var lesson in examples.Lessons.Where(FeedbackChoice.Of(keys.CallerOf(ids)).Holds))
            yield return JsonSerializer.SerializeToElement(lesson, LearningJson.Default.Lesson);
    }

    public Task<int> DeleteAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken) =>
        trainer.ForgetAsync(FeedbackChoice.Of(keys.CallerOf(ids)).Holds, cancellationToken);
}
