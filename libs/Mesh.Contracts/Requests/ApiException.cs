namespace Mesh.Contracts.Requests;

/// <summary>Why a request gets no result. Each protocol has its own words and numbers for these.</summary>
public enum ErrorKind
{
    /// <summary>The request is at fault, and will be refused again.</summary>
    Invalid,
    NotFound,
    /// <summary>The model cannot do it.</summary>
    NotSupported,
    /// <summary>Too many requests run and wait.</summary>
    Busy,
    /// <summary>Something that the request needs is not there now.</summary>
    Unavailable,
    /// <summary>A defect of the mesh.</summary>
    Internal,
}

/// <summary>A request that is answered with an error instead of a result. The message is for the client.</summary>
/// <param name="parameter">The field of the request that is at fault, if one is.</param>
/// <param name="code">What programs look at, such as <c>model_not_found</c>.</param>
public class ApiException(ErrorKind kind, string message, string? parameter = null, string? code = null) : Exception(message)
{
    public ErrorKind Kind { get; } = kind;
    public string? Parameter { get; } = parameter;
    public string? Code { get; } = code;

    /// <summary>It is the mesh's own work that was refused, and no user.</summary>
    public bool IsBackground { get; init; }

    /// <summary>The model is loaded, but fails to compute.</summary>
    public bool IsModelFault { get; init; }

    /// <summary>A worker failed while it had the request, which may therefore be the cause.</summary>
    public bool HasBegun { get; init; }

    /// <summary>Set where the prompt is too long.</summary>
    public Overflow? Overflow { get; init; }

    /// <summary>When it is worth trying again.</summary>
    public TimeSpan? RetryAfter { get; init; }
}
