namespace Mesh.Serving.Results;

public enum ResultKind
{
    Choice,
    Number,
    Text,
    Json,
    Calls,
    Formula,
}

/// <summary>What an answer comes to. Results with the same meaning are equal, such as 5 km and 5000 m.</summary>
/// <param name="Value">Without its unit, such as <c>B</c>, <c>0.5</c>, <c>2x + 2</c>, <c>paris</c> or <c>weather({"city":"Rome"})</c>.</param>
public sealed record AnswerResult(ResultKind Kind, string Value)
{
    private const int MaxShown = 1000;

    /// <summary>Such as <c>km/h</c> or <c>USD</c>. Null: it has none.</summary>
    public string? Unit { get; init; }

    /// <summary>The value, cut after 1,000 characters.</summary>
    public string Shown => Value.Length <= MaxShown ? Value : Value[..(char.IsLowSurrogate(Value[MaxShown]) ? MaxShown - 1 : MaxShown)] + "...";

    /// <summary>Identifies the value in base units.</summary>
    internal string Key { get; init; } = Value;

    /// <summary>Identifies the value in its own unit.</summary>
    internal string Magnitude { get; init; } = Value;

    /// <summary>Whether this is the other result with all or a part of its unit left out: 5 for 5 km, or $5 for $5 a day.</summary>
    public bool IsShortFor(AnswerResult other) => Kind == other.Kind && Magnitude == other.Magnitude && Units.IsShortFor(Unit, other.Unit);

    /// <summary>Whether the two would agree in a vote of their own. This is not transitive: 5 agrees with 5 km and with 5 miles.</summary>
    public bool AgreesWith(AnswerResult? other) => other is not null && (Equals(other) || IsShortFor(other) || other.IsShortFor(this));

    /// <summary>Like <see cref="Shown"/>, but with the unit if the numbers alone would mislead.</summary>
    public string ShownAmong(IEnumerable<AnswerResult?> all) =>
        Unit is not null && all.Any(one => one?.Unit is not null && one.Unit != Unit && !(one.Value == Value && AgreesWith(one))) ? $"{Shown} {Unit}" : Shown;

    public bool Equals(AnswerResult? other) => Kind == other?.Kind && Key == other.Key;

    public override int GetHashCode() => HashCode.Combine(Kind, Key);
}
