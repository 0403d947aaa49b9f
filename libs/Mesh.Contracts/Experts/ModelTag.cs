namespace Mesh.Contracts.Experts;

/// <summary>
/// A name in Ollama's folder or of a <see cref="NamedModel"/>, with what its Modelfile adds to the weights.
/// Tags of the same weights are one expert. A tag applies to requests that name it, never to an ensemble.
/// </summary>
/// <param name="Names">Its name, then shorter forms of it.</param>
/// <param name="Digest">SHA-256 of its manifest, in hex.</param>
/// <param name="Bytes">Of all its layers; 0 for a created one.</param>
public sealed record ModelTag(IReadOnlyList<string> Names, string Digest, long Bytes, DateTimeOffset Modified)
{
    /// <summary>It is a <see cref="NamedModel"/>, so its expert's own names do not mean it.</summary>
    public bool IsCreated { get; init; }

    /// <summary>The model that it was made from.</summary>
    public string? Parent { get; init; }

    public string? System { get; init; }

    /// <summary>Every conversation begins with them.</summary>
    public IReadOnlyList<TagMessage> Messages { get; init; } = [];

    public TagParameters Parameters { get; init; } = new();

    /// <summary>In Go's language.</summary>
    public string? Template { get; init; }

    /// <summary>The expert's <see cref="ExpertSpec.ChatTemplate"/> is a translation of <see cref="Template"/>.</summary>
    public bool UsesTemplate { get; init; }

    public string? License { get; init; }

    /// <summary>A sentence for each part of its Modelfile that does not apply.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];
}

public sealed record TagMessage(string Role, string Content);

/// <summary>The parameters of a Modelfile. One that it does not set is null.</summary>
public sealed record TagParameters
{
    public ModelSampling? Sampling { get; init; }
    public float? TypicalP { get; init; }
    public float? PresencePenalty { get; init; }
    public float? FrequencyPenalty { get; init; }
    public long? Seed { get; init; }
    public int? MaxTokens { get; init; }

    /// <summary>A conversation that may be truncated is cut to fit so many tokens.</summary>
    public int? ContextLength { get; init; }

    public IReadOnlyList<string> Stops { get; init; } = [];

    /// <summary>All of them as they are written, also those that do not apply. A list has an entry for each value.</summary>
    public IReadOnlyList<WrittenParameter> Written { get; init; } = [];
}

/// <param name="Value">JSON.</param>
public sealed record WrittenParameter(string Name, string Value);
