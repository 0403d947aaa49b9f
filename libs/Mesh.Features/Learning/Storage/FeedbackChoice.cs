using Mesh.Learning.Lessons;
using Mesh.Platform.Keys;

namespace Mesh.Features.Learning.Storage;

/// <summary>Some of the feedback that people gave.</summary>
/// <param name="Person">Null: everybody's.</param>
public sealed record FeedbackChoice(string? Person, string? Answer, DateTimeOffset? Since, DateTimeOffset? Until)
{
    /// <summary>The user whose ratings are meant. Null where an admin has named whose they are.</summary>
    public Caller? Only { get; init; }

    /// <summary>All that this user gave.</summary>
    public static FeedbackChoice Of(Caller user) => new(user.Name ?? Lesson.Anybody, null, null, null) { Only = user };

    /// <summary>For the table of ratings.</summary>
    public FormattableString Where
    {
        get
        {
            FormattableString where = $"rated BETWEEN {Since?.UtcTicks ?? 0} AND {Until?.UtcTicks ?? long.MaxValue}";
            if (Only is not null)
                where = $"{where} AND owner IN ({Only.Owners})";
            else if (Person is not null)
                where = $"{where} AND person = {Person}";
            if (Answer is not null)
                where = $"{where} AND answer = {Answer}";
            return where;
        }
    }

    public bool Holds(Lesson lesson) => (Only?.Owns(lesson.Person, lesson.KeyFingerprint) ?? (Person ?? lesson.Person) == lesson.Person)
        && (Answer ?? lesson.Answer) == lesson.Answer && !(lesson.At < Since) && !(lesson.At > Until);
}
