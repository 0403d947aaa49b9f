using Mesh.Contracts.Timing;
using Mesh.Features.Learning.Storage;
using Mesh.Governance.Http;
using Mesh.Learning.Lessons;
using Mesh.Store;

namespace Mesh.Features.Learning.Teaching;

/// <summary>Makes lessons of feedback, brings them to the learners, and takes them back.</summary>
public sealed partial class Trainer(
    DecisionLog decisions, TrainingSet examples, Learners learners, IMeshNode node, TimeProvider time, ILogger<Trainer> log)
{
    /// <summary>What became of a piece of feedback, as the header <c>x-mesh-learned</c> says it.</summary>
    public const string Header = "x-mesh-learned", Learned = "yes", UnknownAnswer = "unknown_answer", Halted = "halted", Unavailable = "unavailable";

    private static readonly TimeSpan LongestLesson = TimeSpan.FromSeconds(60);

    /// <summary>With <see cref="Learned"/> the lesson is stored, and this router's regression has it.</summary>
    public async Task<string> TakeAsync(
        string answer, string person, string? keyFingerprint, bool isLiked, float weight, CancellationToken cancellationToken)
    {
        if (node.IsHalted)
            return Halted;
        try
        {
            if (await decisions.FindAsync(answer, cancellationToken) is not { } decision)
                return UnknownAnswer;
            var lesson = new Lesson(answer, person, time.GetUtcNow(), isLiked ? 1 : -1, decision, decision.Chance())
            {
                Weight = weight,
                KeyFingerprint = keyFingerprint,
            };
            await examples.AddAsync(lesson, isDue: learners.Remote(decision.Method) is not null, cancellationToken);
            return Learned;
        }
        catch (StateStoreException fault)
        {
            LogUnlearned(fault.Message);
            return Unavailable;
        }
    }

    /// <summary>Brings a lesson that is due to its learner. Several routers may do it at once: a learner takes it once.</summary>
    public async Task DeliverAsync(Lesson lesson, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(LongestLesson, time, cancellationToken);
        var learner = learners.Remote(lesson.Decision.Method);
        if (learner is not null)
            await learner.LearnAsync(Capped(lesson), deadline.Token);
        await examples.SettleAsync(lesson, deadline.Token);
        // It was forgotten on its way.
        if (learner is not null && !examples.Lessons.Any(lesson.Replaces))
            await learner.ForgetAsync([lesson], deadline.Token);
    }

    /// <summary>Returns how many lessons there were. The examples is last, so whatever fails can be asked for again.</summary>
    /// <exception cref="StateStoreException">The store or a learner does not answer.</exception>
    public async Task<int> ForgetAsync(Func<Lesson, bool> isMeant, CancellationToken cancellationToken)
    {
        await examples.RefreshAsync(cancellationToken);
        var lessons = examples.Lessons.Where(isMeant).ToList();
        foreach (var method in lessons.GroupBy(lesson => lesson.Decision.Method))
            if (learners.Remote(method.Key) is { } learner)
                await ForgetAsync(learner, [.. method], cancellationToken);
        if (lessons.Count > 0)
            await examples.RemoveAsync(lessons, cancellationToken);
        return lessons.Count;
    }

    /// <summary>Such a learner knows no people, so each lesson of a flood comes with the weight that it has beside the others now.</summary>
    private Lesson Capped(Lesson lesson)
    {
        List<Lesson> lessons = [.. examples.Lessons.Where(kept => !kept.Replaces(lesson) && (kept.Decision.Pool ?? lesson.Decision.Pool) == lesson.Decision.Pool), lesson];
        return lesson with { Weight = Math.Max(float.Epsilon, (float)LessonWeights.Of(lessons)[^1]) };
    }

    private async Task ForgetAsync(ILearner learner, IReadOnlyList<Lesson> lessons, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(LongestLesson, time, cancellationToken);
        try
        {
            await learner.ForgetAsync(lessons, deadline.Token);
        }
        catch (Exception fault) when (!cancellationToken.IsCancellationRequested)
        {
            throw new StateStoreException($"The swarm's memories are unavailable: {fault.Message}", fault);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Feedback was saved to the file but not used for learning: {Reason}")]
    private partial void LogUnlearned(string reason);
}
