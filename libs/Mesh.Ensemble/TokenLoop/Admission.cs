namespace Mesh.Ensemble.TokenLoop;

/// <summary>How an expert stands to the session. <see cref="Lane.List"/> and <see cref="Lane.Unlist"/> change it as the pool and people do.</summary>
internal enum Admission
{
    /// <summary>It may be asked.</summary>
    Listed,
    /// <summary>The pool does not list it now. What it still answers counts.</summary>
    Absent,
    /// <summary>People let it take no part in this session: what it still answers does not count.</summary>
    Barred,
    /// <summary>The text is longer than its window, or has a padding token that it lacks. It is listed again when the text fits, as after a slide.</summary>
    Outgrown,
    /// <summary>Its context is full: it is never asked again.</summary>
    Retired,
}
