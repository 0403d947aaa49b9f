namespace Mesh.Templates;

/// <summary>What a model writes before and behind a thought. White space beside them is no part of them.</summary>
public sealed record ThoughtMarks(string Opening, string Closing)
{
    private static readonly ThoughtMarks[] Known =
    [
        new("<think>", "</think>"), new("<|channel>thought", "<channel|>"), new("[THINK]", "[/THINK]"), new("<seed:think>", "</seed:think>"),
        new("<|channel|>analysis<|message|>", "<|end|><|start|>assistant") { Answer = "<|channel|>final<|message|>" },
        new(" to=self<|message|>", "<|eom|><|start|>assistant") { Answer = " to=user<|message|>" },
    ];

    /// <summary>What stands before an answer, with a thought or without one; empty in most models.</summary>
    public string Answer { get; init; } = "";

    /// <summary>Those that a template has; null for a model that does not think.</summary>
    public static ThoughtMarks? Find(string template) =>
        // Some templates only cut old thoughts off behind the closing mark, and some write the closing mark in pieces.
        Array.Find(Known, marks => template.Contains(marks.Closing, StringComparison.Ordinal) || template.Contains(marks.Opening, StringComparison.Ordinal));
}
