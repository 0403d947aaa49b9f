using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;
using Mesh.Testing;

namespace Mesh.Platform.Tests.Catalog;

public sealed class RepeatedFilesTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public RepeatedFilesTests()
    {
        Directory.CreateDirectory(Path.Combine(_folder.Path, "m"));
        _folder.Write("m/a.gguf", "");
        _folder.Write("m/b.gguf", "");
    }

    [Theory]
    [InlineData("m/b.gguf;m", "b a", "a")]
    [InlineData("m;m/b.gguf", "a b", "a b")]
    [InlineData("m;./m/", "a b", "a b|")]
    [InlineData("m/a.gguf;ROOT/m/../m/a.gguf", "a", "")]
    [InlineData("hf:ada/tiny;m/a.gguf;hf:ada/tiny", "tiny a", "")]
    public void A_file_is_one_model_at_its_first_place_and_is_of_a_folder_only_if_that_came_first(string models, string names, string folders)
    {
        var catalogue = Read(models.Replace("ROOT", _folder.Path));
        Assert.Equal(names, NamesOf(catalogue));
        Assert.Equal(folders, string.Join('|', catalogue.Folders.Select(ids => string.Join(' ', ids))));
    }

    [SkippableFact]
    public void A_link_is_the_model_that_it_leads_to_and_its_name_goes_on_working()
    {
        Skip.If(OperatingSystem.IsWindows(), "Links need a privilege on Windows.");
        Directory.CreateSymbolicLink(Path.Combine(_folder.Path, "linked"), "m");
        Assert.Equal("a b", NamesOf(Read("m;linked")));
        File.CreateSymbolicLink(Path.Combine(_folder.Path, "m", "also.gguf"), "b.gguf");
        Assert.Equal("a b=also", NamesOf(Read("m;linked")));
        _folder.Write("pair.json", """{"ensembles": [{"name": "pair", "experts": ["also", "b"]}]}""");
        Assert.Equal("a also b", NamesOf(Read("m;pair.json")));
    }

    [Theory]
    [InlineData("m;list.json", """{"path": "m/a.gguf", "contextLength": 512}""", "a:512 b")]
    [InlineData("list.json;m;./list.json", """{"path": "m/b.gguf", "contextLength": 512}""", "b:512 a")]
    [InlineData("list.json", """{"path": "m/a.gguf", "contextLength": 512}, {"path": "m/a.gguf", "contextLength": 1024}""", "a:512 a-2:1024")]
    [InlineData("list.json;m", """{"name": "short", "path": "m/a.gguf", "contextLength": 512}""", "short:512 a b")]
    [InlineData("m;list.json", """{"path": "m/a.gguf", "adapters": [{"path": "m/b.gguf"}]}""", "a b a-2")]
    public void An_entry_of_a_catalogue_keeps_its_settings_and_replaces_only_the_file_of_its_name(string models, string entries, string names)
    {
        _folder.Write("list.json", $$"""{"experts": [{{entries}}]}""");
        Assert.Equal(names, NamesOf(Read(models)));
    }

    public void Dispose() => _folder.Dispose();

    private Catalogue Read(string models) => ModelCatalog.ReadAll(models, _folder.Path);

    private static string NamesOf(Catalogue catalogue) => string.Join(' ', catalogue.Experts.Select(spec =>
        string.Join('=', spec.Aliases.Prepend(spec.Id.Value)) + (spec.ContextLength is { } length ? $":{length}" : "")));
}
