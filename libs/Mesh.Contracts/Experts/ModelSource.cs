namespace Mesh.Contracts.Experts;

public enum SourceKind
{
    /// <summary>A GGUF file that the workers can read.</summary>
    File,

    /// <summary>A model of the hub, which a worker downloads.</summary>
    Hub,

    /// <summary>A joined machine, which alone knows where its model lies.</summary>
    Machine,
}

/// <summary>Where a replica's model comes from. On the wire and in stored data it is the one string <see cref="ModelPath"/>, which only this type takes apart.</summary>
public readonly record struct ModelSource(string ModelPath)
{
    public const string HubPrefix = "hf:";

    private const string MachinePrefix = "machine:";

    public SourceKind Kind => ModelPath.StartsWith(MachinePrefix, StringComparison.Ordinal) ? SourceKind.Machine
        : ModelPath.StartsWith(HubPrefix, StringComparison.OrdinalIgnoreCase) ? SourceKind.Hub
        : SourceKind.File;

    /// <summary>The name of the joined machine; null for any other source.</summary>
    public string? Machine => Kind == SourceKind.Machine ? ModelPath[MachinePrefix.Length..] : null;

    public static ModelSource OnMachine(string machine) => new(MachinePrefix + machine);
}
