namespace Mesh.Serving.Answers;

internal enum ThoughtPhase
{
    /// <summary>The answer itself has not begun.</summary>
    Open,
    /// <summary>It has begun, behind a thought.</summary>
    Ended,
    /// <summary>It has begun without a thought, or behind an empty one.</summary>
    Skipped,
}
