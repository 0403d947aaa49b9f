using System.Text.Json.Serialization;

namespace Mesh.Ensemble.Gating;

/// <summary>What a message, or a piece of one, is.</summary>
public enum MessageKind
{
    /// <summary>It asks for something, and can be understood alone.</summary>
    Question,
    /// <summary>It asks for something, and needs what came before it.</summary>
    FollowUp,
    /// <summary>It asks for nothing: context, a greeting, half a sentence.</summary>
    Statement,
}

/// <summary>What a word does in a message.</summary>
public enum WordRole
{
    Inside,
    /// <summary>It only joins two questions.</summary>
    Between,
    /// <summary>A further question begins with it.</summary>
    First,
}

/// <summary>Reads the structure of a message from the reader's states, whatever its field is, with linear probes.</summary>
/// <param name="Words">From <see cref="Around"/> to <see cref="WordRole"/>.</param>
/// <param name="Kinds">From <see cref="TextStates.Summary"/> to <see cref="MessageKind"/>.</param>
public sealed record MessageMap([property: JsonRequired] LinearMap Words, [property: JsonRequired] LinearMap Kinds)
{
    /// <summary>Classes of <see cref="Words"/> and of <see cref="Kinds"/>.</summary>
    public const int Classes = 3;

    /// <summary>A state knows only the tokens before it, so later ones are looked at too.</summary>
    private static readonly int[] Window = [-1, 0, 1, 3];

    /// <summary>
    /// From <see cref="TextStates.Summary"/> to two classes. The second: the text is a task whose material is the rest of the message, such as "Translate these".
    /// Null in gates of format 6.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public LinearMap? Tasks { get; init; }

    /// <summary>The states near a token of the text, side by side.</summary>
    public static float[] Around(TextStates states, int token)
    {
        var features = new float[Window.Length * states.Last.Length];
        for (var i = 0; i < Window.Length; i++)
            states.At(token + Window[i]).CopyTo(features, i * states.Last.Length);
        return features;
    }

    /// <summary>The probability of each <see cref="WordRole"/> for the word that begins with this token.</summary>
    public float[] RolesAt(TextStates states, int token) => Words.Chances(Around(states, token));

    /// <summary>The probability of each <see cref="MessageKind"/>.</summary>
    public float[] KindsOf(TextStates states) => Kinds.Chances(states.Summary());

    internal bool Fits(int width) =>
        Words?.HasShape(Classes, Window.Length * width) == true && Kinds?.HasShape(Classes, 2 * width) == true && Words.IsInRange() && Kinds.IsInRange()
        && (Tasks is null || (Tasks.HasShape(2, 2 * width) && Tasks.IsInRange()));
}
