namespace Mesh.Platform.Catalog;

/// <summary>A place in a catalogue file, such as <c>experts[2]</c>.</summary>
internal sealed record CataloguePlace(string File, string At)
{
    public CataloguePlace Field(string name) => this with { At = $"{At}.{name}" };

    public string Wrong(string why) => $"The catalogue '{File}' is malformed: '{At}' {why}";
}
