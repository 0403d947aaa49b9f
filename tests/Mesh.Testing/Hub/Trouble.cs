namespace Mesh.Testing.Hub;

/// <summary>What goes wrong with one request to a <see cref="StandInHub"/>.</summary>
public sealed record Trouble
{
    /// <summary>Answers with this status instead.</summary>
    public int? Status { get; init; }

    /// <summary>With the status, in seconds.</summary>
    public int? RetryAfter { get; init; }

    /// <summary>With the status, the header of this name.</summary>
    public string? RateLimit { get; init; }

    /// <summary>Sends so many bytes of the file and then no more: the connection is cut, or silent.</summary>
    public int? BytesSent { get; init; }

    public bool IsSilent { get; init; }

    /// <summary>With <see cref="BytesSent"/>: nothing is wrong, but the other bytes come only after this.</summary>
    public Task? Rest { get; init; }

    /// <summary>Sends other bytes than the file has.</summary>
    public bool IsWrong { get; init; }

    /// <summary>Sends the whole file to whoever asks for its end.</summary>
    public bool KnowsNoRanges { get; init; }
}

/// <param name="Path">On the store it is <c>/store/</c> and the file's SHA-256.</param>
public sealed record SeenRequest(string Method, string Path, string? Authorization, string? Range);
