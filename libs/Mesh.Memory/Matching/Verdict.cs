namespace Mesh.Memory.Matching;

/// <summary>What the words say about a question and a memory.</summary>
internal enum Verdict
{
    Different,

    /// <summary>It has the same subject. The memory is used only if a model finds the questions near.</summary>
    Possible,

    /// <summary>It seems to ask the same in new words. The memory is used unless a model finds the questions far apart.</summary>
    Likely,

    /// <summary>It has the same words, so no model is asked.</summary>
    Same,
}
