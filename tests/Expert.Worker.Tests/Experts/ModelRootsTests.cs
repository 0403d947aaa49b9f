using System.Security.Cryptography;
using Mesh.Contracts.Experts;
using Mesh.Runner.Experts;
using Mesh.Testing;
using Microsoft.Extensions.Configuration;

namespace Expert.Worker.Tests.Experts;

public sealed class ModelRootsTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly string _root;
    private readonly string _outside;

    public ModelRootsTests()
    {
        _root = Directory.CreateDirectory(Path.Combine(_folder.Path, "root")).FullName;
        _outside = Directory.CreateDirectory(Path.Combine(_folder.Path, "root-of-others")).FullName;
        File.WriteAllText(Path.Combine(_root, "a.gguf"), "12345");
        File.WriteAllText(Path.Combine(_outside, "secret.gguf"), "1");
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_file_under_a_root_is_accepted_with_its_size()
    {
        var (spec, bytes) = new ModelRoots([_root]).Resolve(Spec(Path.Combine(_root, "a.gguf")));
        Assert.Equal((Path.Combine(_root, "a.gguf"), 5L), (spec.ModelPath, bytes));
    }

    [Theory]
    [InlineData("root-of-others/secret.gguf")]
    [InlineData("root/../root-of-others/secret.gguf")]
    [InlineData("root-of-others/absent.gguf")]
    public void A_path_outside_is_refused_whether_it_exists_or_not(string path)
    {
        var refused = Assert.Throws<ExpertRefusedException>(() => new ModelRoots([_root]).Resolve(Spec(Path.Combine(_folder.Path, path))));
        Assert.Contains("is outside the worker's model roots", refused.Message);
    }

    [Fact]
    public void A_link_that_leads_out_is_refused_and_one_that_stays_is_followed()
    {
        File.CreateSymbolicLink(Path.Combine(_root, "out.gguf"), Path.Combine(_outside, "secret.gguf"));
        Directory.CreateSymbolicLink(Path.Combine(_root, "folder"), "../root-of-others");
        File.CreateSymbolicLink(Path.Combine(_root, "in.gguf"), "a.gguf");
        var roots = new ModelRoots([_root]);
        Assert.Throws<ExpertRefusedException>(() => roots.Resolve(Spec(Path.Combine(_root, "out.gguf"))));
        Assert.Throws<ExpertRefusedException>(() => roots.Resolve(Spec(Path.Combine(_root, "folder", "secret.gguf"))));
        Assert.Equal(Path.Combine(_root, "a.gguf"), roots.Resolve(Spec(Path.Combine(_root, "in.gguf"))).Spec.ModelPath);
    }

    [Fact]
    public void A_circle_of_links_is_refused()
    {
        File.CreateSymbolicLink(Path.Combine(_root, "x"), "y");
        File.CreateSymbolicLink(Path.Combine(_root, "y"), "x");
        Assert.Throws<ExpertRefusedException>(() => new ModelRoots([_root]).Resolve(Spec(Path.Combine(_root, "x"))));
    }

    [Fact]
    public void A_relative_path_and_an_adapter_outside_are_refused()
    {
        var roots = new ModelRoots([_root]);
        Assert.Throws<ExpertRefusedException>(() => roots.Resolve(Spec("a.gguf")));
        Assert.Throws<ExpertRefusedException>(() => roots.Resolve(
            Spec(Path.Combine(_root, "a.gguf")) with { Adapters = [new(Path.Combine(_outside, "secret.gguf"))] }));
    }

    [Fact]
    public void A_root_that_is_a_link_means_what_it_points_to()
    {
        Directory.CreateSymbolicLink(Path.Combine(_folder.Path, "link"), _root);
        var roots = new ModelRoots([Path.Combine(_folder.Path, "link")]);
        Assert.Equal(Path.Combine(_root, "a.gguf"), roots.Resolve(Spec(Path.Combine(_folder.Path, "link", "a.gguf"))).Spec.ModelPath);
    }

    [Fact]
    public void Without_a_setting_the_roots_are_the_folders_of_the_catalogue()
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection([new("Mesh:Models", Path.Combine(_root, "a.gguf"))]).Build();
        var roots = ModelRoots.From(configuration, _folder.Path);
        roots.Resolve(Spec(Path.Combine(_root, "a.gguf")));
        Assert.Throws<ExpertRefusedException>(() => roots.Resolve(Spec(Path.Combine(_outside, "secret.gguf"))));
    }

    [Fact]
    public void A_model_that_comes_into_a_new_folder_below_a_named_one_may_be_loaded()
    {
        var named = Path.Combine(_folder.Path, "tree");
        string[] models = [Path.Combine(named, "early", "a.gguf"), Path.Combine(named, "later", "b.gguf")];
        Add(models[0]);
        var roots = ModelRoots.From(new ConfigurationBuilder().AddInMemoryCollection([new("Mesh:Models", named)]).Build(), _folder.Path);
        Add(models[1]);
        Assert.All(models, model => Assert.Equal(model, roots.Resolve(model)));
        Assert.Throws<ExpertRefusedException>(() => roots.Resolve(Path.Combine(_outside, "secret.gguf")));

        static void Add(string path) => File.WriteAllText(Path.Combine(Directory.CreateDirectory(Path.GetDirectoryName(path)!).FullName, Path.GetFileName(path)), "x");
    }

    [Fact]
    public void The_folder_models_in_the_data_folder_is_a_root_unless_roots_are_named()
    {
        var own = Path.Combine(Directory.CreateDirectory(Path.Combine(_outside, "models")).FullName, "my.gguf");
        File.WriteAllText(own, "1");
        var configuration = new ConfigurationBuilder().AddInMemoryCollection([new("Mesh:Models", _root), new("Mesh:Data", _outside)]).Build();
        Assert.Equal(own, ModelRoots.From(configuration, _folder.Path).Resolve(Spec(own)).Spec.ModelPath);
        Assert.Throws<ExpertRefusedException>(() => ModelRoots.From(configuration, _folder.Path).Resolve(Spec(Path.Combine(_outside, "secret.gguf"))));
        configuration["Mesh:ModelRoots"] = _root;
        Assert.Throws<ExpertRefusedException>(() => ModelRoots.From(configuration, _folder.Path).Resolve(Spec(own)));
    }

    [Fact]
    public void An_adapter_with_a_hash_is_taken_only_with_these_bytes()
    {
        var (roots, adapter) = (new ModelRoots([_root]), Path.Combine(_root, "my.gguf"));
        var spec = Spec(Path.Combine(_root, "a.gguf")) with { Adapters = [new(adapter) { Sha256 = Convert.ToHexStringLower(SHA256.HashData("voted"u8)) }] };
        File.WriteAllText(adapter, "voted");
        Assert.Equal(spec, roots.Resolve(spec).Spec);
        File.WriteAllText(adapter, "other");
        Assert.Contains("is not the adapter that was named", Assert.Throws<ExpertRefusedException>(() => roots.Resolve(spec)).Message);
    }

    /// <summary>As in the cache of downloaded models.</summary>
    [Fact]
    public void What_the_catalogue_names_may_lead_elsewhere_but_nothing_beside_it()
    {
        var (link, blob) = (Path.Combine(_root, "link.gguf"), Path.Combine(_outside, "blob"));
        File.WriteAllText(blob, "1234");
        File.CreateSymbolicLink(link, blob);
        var roots = ModelRoots.From(new ConfigurationBuilder().AddInMemoryCollection([new("Mesh:Models", link)]).Build(), _folder.Path);
        var (spec, bytes) = roots.Resolve(Spec(link));
        Assert.Equal((blob, 4L), (spec.ModelPath, bytes));
        Assert.Throws<ExpertRefusedException>(() => roots.Resolve(Spec(Path.Combine(_outside, "secret.gguf"))));
    }

    [Fact]
    public void All_parts_of_a_split_model_are_judged_and_the_first_keeps_its_name()
    {
        var parts = new[] { "x-00001-of-00002.gguf", "x-00002-of-00002.gguf" }.Select(p => Path.Combine(_root, p)).ToArray();
        File.WriteAllText(Path.Combine(_root, "blob"), "1234");
        File.CreateSymbolicLink(parts[0], "blob");
        var roots = new ModelRoots([_root]);
        Assert.Contains(parts[1], Assert.Throws<ExpertRefusedException>(() => roots.Resolve(Spec(parts[0]))).Message);
        File.WriteAllText(parts[1], "123");
        var (spec, bytes) = roots.Resolve(Spec(parts[0]));
        Assert.Equal((parts[0], 7L), (spec.ModelPath, bytes));
    }

    private static ExpertSpec Spec(string path) => new() { Id = ExpertId.Parse("x"), ModelPath = path };
}
