using System.Runtime.CompilerServices;
using System.Text.Json;
using Mesh.Accounts.Keys;
using Mesh.Features.Learning.Storage;
using Mesh.Features.Learning.Teaching;
using Mesh.Learning.Evaluation;
using Mesh.Store;

namespace Mesh.Features.Learning.Reports;

/// <summary>Ratings as they came, with their texts.</summary>
public sealed class RatingData(RatingStore store, ApiKeys keys) : IAnswerData
{
    /// <summary>Their training examples have no text, and stay.</summary>
    public async Task ForgetAsync(IReadOnlyList<string> owners, IReadOnlySet<string> answers, CancellationToken cancellationToken)
    {
        foreach (var some in answers.Chunk(500))
            await store.RemoveAsync($"answer IN ({some}) AND {FeedbackChoice.Of(keys.CallerOf(owners)).Where}", cancellationToken);
    }
}

/// <summary>What was learned from ratings.</summary>
public sealed class TrainingData(TrainingSet examples, DecisionLog decisions, Trainer trainer, ApiKeys keys) : IUserData
{
    public string Name => "training_examples";

    public Task FlushAsync(CancellationToken cancellationToken) => decisions.FlushAsync(cancellationToken);

    public async IAsyncEnumerable<JsonElement> ExportAsync(IReadOnlyList<string> ids, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await examples.RefreshAsync(cancellationToken);
        foreach (var lesson in examples.Lessons.Where(FeedbackChoice.Of(keys.CallerOf(ids)).Holds))
            yield return JsonSerializer.SerializeToElement(lesson, LearningJson.Default.Lesson);
    }

    public Task<int> DeleteAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken) =>
        trainer.ForgetAsync(FeedbackChoice.Of(keys.CallerOf(ids)).Holds, cancellationToken);
}
