namespace Mesh.Serving.Results;

public enum ResultKind
{
    Choice,
    Number,
    Text,
    Json,
    Calls,
}

/// <summary>What an answer comes to. Two answers agree when their results are equal.</summary>
/// <param name="Value">In a canonical form, such as <c>B</c>, <c>0.5</c>, <c>paris</c> or <c>weather({"city":"Rome"})</c>.</param>
public sealed record AnswerResult(ResultKind Kind, string Value)
{
    private const int MaxShown = 1000;

    /// <summary>The value, cut after 1,000 characters.</summary>
    public string Shown => Value.Length <= MaxShown ? Value : Value[..(char.IsLowSurrogate(Value[MaxShown]) ? MaxShown - 1 : MaxShown)] + "...";
}
