namespace Mesh.Contracts.Servers;

/// <summary>What a server offers at one moment. Two listings with the same models are equal.</summary>
/// <param name="Program">For people, such as <c>Ollama</c>.</param>
/// <param name="Models">At most <see cref="MaxModels"/>, in the server's order.</param>
public sealed record ServerListing(string Program, IReadOnlyList<ServerModel> Models)
{
    public const int MaxModels = 256, MaxNameLength = 256;

    /// <summary>Why the server cannot be asked now. The models are then those that it had last.</summary>
    public string? Fault { get; init; }

    /// <inheritdoc cref="ServerException.IsRefusal"/>
    public bool IsRefused { get; init; }

    public bool Equals(ServerListing? other) =>
        other is not null && (Program, Fault, IsRefused) == (other.Program, other.Fault, other.IsRefused) && Models.SequenceEqual(other.Models);

    public override int GetHashCode() => HashCode.Combine(Program, Fault, Models.Count);
}

/// <summary>A model of a server. Numbers are 0 and texts are empty where the server does not tell.</summary>
/// <param name="Name">As the server calls it.</param>
public sealed record ServerModel(string Name)
{
    /// <summary>False: the server loads it with the first request.</summary>
    public bool IsLoaded { get; init; } = true;

    /// <summary>In tokens.</summary>
    public int ContextLength { get; init; }

    /// <summary>How many requests the server computes at the same time.</summary>
    public int Slots { get; init; }

    public long Parameters { get; init; }

    /// <summary>The size of its files.</summary>
    public long Bytes { get; init; }

    public string Architecture { get; init; } = "";

    public string Quantization { get; init; } = "";

    public bool EmbeddingsOnly { get; init; }

    /// <summary>Null: the server does not tell, but refuses an image that the model cannot see.</summary>
    public bool? Sees { get; init; }

    public bool CallsTools { get; init; }

    public bool Reasons { get; init; }
}
