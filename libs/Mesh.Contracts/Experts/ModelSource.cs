namespace Mesh.Contracts.Experts;

public enum SourceKind
{
    /// <summary>A GGUF file that the workers can read.</summary>
    File,

    /// <summary>A model of the hub, which a worker downloads.</summary>
    Hub,

    /// <summary>A joined machine, which alone knows where its model lies.</summary>
    Machine,

    /// <summary>Another server, which the router calls itself.</summary>
    Server,
}

/// <summary>Where a replica's model comes from. On the wire and in stored data it is the one string <see cref="ModelPath"/>, which only this type takes apart.</summary>
public readonly record struct ModelSource(string ModelPath)
{
    public const string HubPrefix = "hf:", ServerPrefix = "server:";

    private const string MachinePrefix = "machine:";

    public SourceKind Kind => ModelPath.StartsWith(MachinePrefix, StringComparison.Ordinal) ? SourceKind.Machine
        : ModelPath.StartsWith(HubPrefix, StringComparison.OrdinalIgnoreCase) ? SourceKind.Hub
        : ModelPath.StartsWith(ServerPrefix, StringComparison.OrdinalIgnoreCase) ? SourceKind.Server
        : SourceKind.File;

    /// <summary>The name of the joined machine; null for any other source.</summary>
    public string? Machine => Kind == SourceKind.Machine ? Server.ModelPath[MachinePrefix.Length..] : null;

    /// <summary>One of the mesh's workers reads its file, and another worker can take it over.</summary>
    public bool RunsOnWorker => Kind is SourceKind.File or SourceKind.Hub;

    /// <summary>It is one model of another server, also of one on a joined machine. Such a model takes whole requests, and the router has no tokenizer for it.</summary>
    public bool IsOnServer => Kind is SourceKind.Server or SourceKind.Machine && ModelPath.Contains('#');

    /// <summary>The model's name at its server; null for any other source.</summary>
    public string? ServerModel => IsOnServer ? ModelPath[(ModelPath.IndexOf('#') + 1)..] : null;

    /// <summary>The source without <see cref="ServerModel"/>.</summary>
    public ModelSource Server => IsOnServer ? new(ModelPath[..ModelPath.IndexOf('#')]) : this;

    public ModelSource WithModel(string model) => new($"{Server.ModelPath}#{model}");

    public static ModelSource OnMachine(string machine) => new(MachinePrefix + machine);
}
