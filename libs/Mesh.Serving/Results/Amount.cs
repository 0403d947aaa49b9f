namespace Mesh.Serving.Results;

/// <summary>A number or a formula in a text, with its unit.</summary>
/// <param name="Text">As it is written, without the unit.</param>
/// <param name="Value">Null for what is compared as text: a date, a time, a range, or a sum that is not worked out.</param>
internal sealed record Amount(int Start, int End, string Text, ExactValue? Value, Unit? Unit, bool IsWords)
{
    private readonly string _spelling = Text.Replace(" ", "").ToLowerInvariant();

    /// <summary>Identifies the value, whatever its unit.</summary>
    public string Magnitude => Value?.ToString() ?? _spelling;

    public AnswerResult ToResult()
    {
        var kind = Value is null ? ResultKind.Text : Value.Rational is null ? ResultKind.Formula : ResultKind.Number;
        return new(kind, kind == ResultKind.Number ? Magnitude : Text.ToLowerInvariant())
        {
            Unit = Unit?.Name,
            Magnitude = Magnitude,
            Key = Unit is null || Value is null ? Magnitude + Unit?.Name : $"{Unit.InBaseUnits(Value)}{Unit.Dimension}",
        };
    }
}
