using Mesh.Platform.Catalog;

namespace Mesh.Platform.Tests.Catalog;

public sealed class ModelFolderTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("mesh-folder-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory, InlineData(""), InlineData("acme/Heron-GGUF/")]
    public void Files_that_are_no_models_are_passed_over(string below)
    {
        string[] others =
        [
            "mmproj-F16.gguf", "Heron-mmproj-BF16.gguf", "mtp-Heron-Q8_0.gguf", "MTP/Heron-Q8_0-MTP.gguf", "eagle3-Heron.gguf", "Heron.imatrix.gguf", "._z.gguf", ".cache/z.gguf",
            "a.gguf.part", "a.gguf", "b.gguf.aria2", "b.gguf", "c.gguf.crdownload",
        ];
        Touch([.. others.Concat(["Heron-MTP-Q4_K_M.gguf", "Heron-Q2_K-imatrix.gguf", "Upper.GGUF"]).Select(name => below + name)]);
        File.WriteAllBytes(Path.Combine(_folder, below, "eyes.gguf"), [.. "GGUF general.architecture\b\0\0\0\u0004\0\0\0\0\0\0\0clip"u8]);
        File.WriteAllBytes(Path.Combine(_folder, below, "tuned.gguf"), [.. "GGUF general.type\b\0\0\0\u0007\0\0\0\0\0\0\0adapter"u8]);
        Assert.Equal(["heron-mtp-q4_k_m", "heron-q2_k-imatrix", "upper"], Names());
    }

    [Fact]
    public void A_folder_with_models_of_its_own_keeps_its_experts()
    {
        Touch("b.gguf", "B!.GGUF", "old/a.gguf");
        Assert.Equal([("b", "b.gguf"), ("b-2", "B!.GGUF")], Experts());
    }

    [Fact]
    public void Sub_folders_whose_models_are_left_out_are_named()
    {
        Touch("acme/Heron/a.gguf", "eyes/mmproj.gguf");
        Assert.Empty(ModelCatalog.Notices(_folder, _folder));
        Touch("b.gguf");
        Assert.Contains("There are more in acme/Heron. ", Assert.Single(ModelCatalog.Notices(_folder, _folder)));
        Assert.Empty(ModelCatalog.Notices(".;acme/Heron/", _folder));
    }

    [Fact]
    public void Equal_names_are_told_apart_by_their_folders_and_a_split_model_counts_once_and_only_whole()
    {
        Touch("ada/x/m.gguf", "bob/x/m.gguf", "bob/y/s-00001-of-00002.gguf", "bob/y/s-00002-of-00002.gguf", "bob/y/t-00001-of-00002.gguf");
        Assert.Equal(["ada-m", "bob-m", "s-00001-of-00002"], Names());
    }

    [Fact]
    public void Of_the_versions_in_the_hubs_cache_the_main_one_counts()
    {
        const string Repository = "hub/models--ada--tiny";
        Touch($"{Repository}/snapshots/1/tiny.gguf", $"{Repository}/snapshots/2/tiny.gguf", $"{Repository}/refs/main");
        File.WriteAllText(Path.Combine(_folder, Repository, "refs", "main"), "2");
        Assert.Equal([("tiny", $"{Repository}/snapshots/2/tiny.gguf")], Experts());
    }

    [SkippableFact]
    public void Links_are_followed_once_and_loops_end()
    {
        Skip.If(OperatingSystem.IsWindows(), "Windows gives links to developers alone.");
        Touch(".disk/blob", ".disk/more/b.gguf", "x/note");
        (string Link, string Target)[] links =
        [
            ("a.gguf", "../.disk/blob"), ("again.gguf", "a.gguf"), ("gone.gguf", "none"), ("self.gguf", "self.gguf"),
            ("up", ".."), ("here", "."), ("y", "../.disk/more"), ("z", "y"),
        ];
        foreach (var (link, target) in links)
            File.CreateSymbolicLink(Path.Combine(_folder, "x", link), target);
        Assert.Equal([("a", "x/a.gguf"), ("b", "x/y/b.gguf")], Experts());
    }

    [Fact]
    public void The_limits_of_depth_and_count_are_named()
    {
        Touch("1/2/3/4/5/6/7/8/9/deep.gguf", "mmproj.gguf");
        Assert.Contains("8 levels", Assert.Throws<CatalogException>(Names).Message);
        Touch([.. Enumerable.Range(0, 1025).Select(i => $"many/{i}.gguf")]);
        Assert.Contains("more than 1024 models", Assert.Throws<CatalogException>(Names).Message);
    }

    private IEnumerable<string> Names() => Experts().Select(e => e.Id);

    private IEnumerable<(string Id, string Path)> Experts() =>
        ModelCatalog.Read(_folder, _folder).Select(s => (s.Id.Value, Path.GetRelativePath(_folder, s.ModelPath).Replace('\\', '/')));

    private void Touch(params string[] names)
    {
        foreach (var path in names.Select(name => Path.Combine(_folder, name)))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllBytes(path, []);
        }
    }
}
