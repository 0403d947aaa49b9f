using Mesh.Features.Learning.Storage;
using Mesh.Learning.Lessons;
using Mesh.Platform.Keys;

namespace Mesh.Features.Learning.Reports;

/// <summary>Some of the feedback that people gave.</summary>
/// <param name="Person">Null: everybody's.</param>
public sealed record FeedbackChoice(string? Person, string? Answer, DateTimeOffset? Since, DateTimeOffset? Until)
{
    /// <summary>The user whose ratings are meant. Null where an admin has named whose they are.</summary>
    public Caller? Only { get; init; }

    /// <summary>All that this user gave.</summary>
    public static FeedbackChoice Of(Caller user) => new(user.Name ?? Lesson.Anybody, null, null, null) { Only = user };

    public bool Holds(Lesson lesson) => Holds(new Rating(lesson.Person, lesson.KeyFingerprint, lesson.Answer, lesson.At));

    public bool Holds(Rating rating) => (Only?.Owns(rating.Person, rating.KeyFingerprint) ?? (Person ?? rating.Person) == rating.Person)
        && (Answer ?? rating.Answer) == rating.Answer && !(rating.At < Since) && !(rating.At > Until);
}
