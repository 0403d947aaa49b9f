using Mesh.Platform.Paths;

namespace Mesh.Platform.Tests.Paths;

public sealed class GivenPathTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("mesh-paths-").FullName;
    private readonly string _typedIn;

    public GivenPathTests()
    {
        File.WriteAllText(Path.Combine(_root, "Mesh.sln"), "");
        _typedIn = Make("work");
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void A_relative_path_means_the_folder_where_the_command_was_typed()
    {
        Assert.Equal(Path.Combine(_typedIn, "models", "x.gguf"), Typed.Resolve("models/x.gguf"));
        Assert.Equal(Path.Combine(_typedIn, ".mesh"), Typed.ResolveData(".mesh"));
        Assert.Equal($"{Path.Combine(_typedIn, "a")};{Path.Combine(_root, "b")}", Typed.ResolveAll("a; ../b;"));
        Assert.Equal(_root, Typed.Resolve(_root));
    }

    [Fact]
    public void Names_of_models_are_no_paths() =>
        Assert.Equal($"hf:ada/tiny:Q8_0;{Path.Combine(_typedIn, "a")};preset:qwen2.5", Typed.ResolveAll("hf:ada/tiny:Q8_0; a; preset:qwen2.5"));

    [Theory, InlineData("AppHost"), InlineData("Router.Api")]
    public void What_the_first_release_left_in_a_projects_folder_is_found(string project)
    {
        var keys = Path.Combine(Make(project, ".mesh"), "api-keys");
        File.WriteAllText(keys, "");
        Assert.Equal(keys, Typed.Resolve(".mesh/api-keys"));
        Make("work", ".mesh");
        File.WriteAllText(Path.Combine(_typedIn, ".mesh", "api-keys"), "");
        Assert.Equal(Path.Combine(_typedIn, ".mesh", "api-keys"), Typed.Resolve(".mesh/api-keys"));
    }

    [Fact]
    public void The_mesh_that_a_setting_opened_before_is_opened_again()
    {
        var earlier = Make("AppHost", ".mesh-walk");
        Assert.Equal(Path.Combine(_typedIn, ".mesh-walk"), Typed.ResolveData(".mesh-walk"));
        File.WriteAllText(Path.Combine(earlier, "apphost.lock"), "");
        Assert.Equal(earlier, Typed.ResolveData(".mesh-walk"));
        Assert.Equal(Path.Combine(_typedIn, "other"), Typed.ResolveData("other"));
    }

    [Fact]
    public void A_published_program_knows_no_earlier_folder()
    {
        File.Delete(Path.Combine(_root, "Mesh.sln"));
        File.WriteAllText(Path.Combine(Make("AppHost", ".mesh"), "apphost.lock"), "");
        Assert.Equal(Path.Combine(_typedIn, ".mesh"), Typed.ResolveData(".mesh"));
    }

    private GivenPath Typed => new(_typedIn, Path.Combine(_root, "AppHost", "bin", "Debug", "net11.0"));

    private string Make(params string[] folder) => Directory.CreateDirectory(Path.Combine([_root, .. folder])).FullName;
}
