using System.Data.Common;
using Aspire.Hosting.MeshServe;
using Mesh.Testing;

namespace Mesh.Aspire.Hosting.Tests;

public sealed class MeshBuilderTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("qwen3.5:4b", "llm-qwen3-5-4b", "qwen3.5:4b")]
    [InlineData("hf:Qwen/Qwen2.5-1.5B-GGUF:Q8_0", "llm-qwen2-5-1-5b-gguf-q8-0", "hf:Qwen/Qwen2.5-1.5B-GGUF:Q8_0")]
    [InlineData("hf.co/acme/sums/Sums.gguf", "llm-sums", "hf.co/acme/sums/Sums.gguf")]
    [InlineData("../my models/Ann's (v=2).gguf", "llm-ann-s-v-2", "Ann's (v=2).gguf")]
    [InlineData("模型.gguf", "llm-2", "模型.gguf")]
    public async Task Any_model_gets_a_valid_name_and_a_connection_string_for_the_OpenAI_client(string given, string resource, string asked)
    {
        var mesh = Create().AddMesh("llm").WithEndpoint("http", endpoint => endpoint.AllocatedEndpoint = new(endpoint, "127.0.0.1", 4321));
        var model = mesh.AddModel(given).Resource;
        var connection = new DbConnectionStringBuilder { ConnectionString = await model.ConnectionStringExpression.GetValueAsync(default) };
        Assert.Equal(
            [resource, "http://127.0.0.1:4321/v1", "unused", asked], [model.Name, connection["Endpoint"], connection["Key"], connection["Model"]]);
        Assert.Equal(["Endpoint", "Uri", "Key", "ModelName"], ((IResourceWithConnectionString)model).GetConnectionProperties().Select(one => one.Key));
    }

    [Fact]
    public void Long_names_that_begin_alike_stay_apart()
    {
        var (mesh, stem) = (Create().AddMesh("llm"), new string('a', 80));
        Assert.Equal(
            [$"llm-{stem[..60]}", $"llm-{stem[..58]}-2"],
            [mesh.AddModel($"hf:acme/{stem}:Q8_0").Resource.Name, mesh.AddModel($"hf:acme/{stem}:Q4_0").Resource.Name]);
    }

    [Theory, InlineData(" "), InlineData("a;Key=b"), InlineData("a,b"), InlineData("a\n"), InlineData("https://example.org/a/b")]
    [InlineData("other/first.gguf")]
    public void A_name_that_clients_could_not_ask_for_is_refused(string model)
    {
        var mesh = Create().AddMesh("llm");
        mesh.AddModel("first.gguf");
        Assert.Throws<ArgumentException>(() => mesh.AddModel(model));
    }

    [Fact]
    public void The_installed_command_comes_before_the_tool_of_this_version()
    {
        var mesh = Create($"--PATH={_folder.Path}{Path.PathSeparator}{TestAppHost.BuiltTool}").AddMesh("llm");
        Assert.StartsWith(TestAppHost.BuiltTool, mesh.Resource.Command);
        var tool = MeshCommand.Find(_folder.Path);
        var version = typeof(Checkout).Assembly.GetName().Version!.ToString(3);
        Assert.StartsWith($"dotnet tool exec Mesh.Tool@{version}", string.Join(' ', [tool.Program, .. tool.Arguments]));
    }

    [SkippableFact]
    public void A_link_that_an_uninstalled_mesh_has_left_is_no_command()
    {
        Skip.If(OperatingSystem.IsWindows(), "The scripts need Linux.");
        File.CreateSymbolicLink(Path.Combine(_folder.Path, "mesh"), Path.Combine(_folder.Path, "gone"));
        Assert.Equal("dotnet", MeshCommand.Find(_folder.Path).Program);
    }

    [Fact]
    public async Task It_is_published_as_the_image_with_a_volume_a_secret_key_and_its_models()
    {
        var manifest = await TestAppHost.PublishAsync(_folder.Path, builder =>
        {
            var mesh = builder.AddMesh("llm").WithEnvironment("Mesh__Gpu", "off")
                .WithPublishedContainer(image => image.WithImageRegistry("example.org"));
            var chat = mesh.AddModel("chat", "qwen3.5:4b");
            mesh.AddModel("own/sums.gguf");
            builder.AddContainer("app", "app").WithReference(chat).WaitFor(chat).WithReference(mesh);
        });
        Assert.Equal(("container.v0", $"example.org/mesh-tool:{MeshCommand.Version}"), (manifest.At("llm/type"), manifest.At("llm/image")));
        Assert.Equal(("/home/app", "8080"), (manifest.At("llm/volumes/0/target"), manifest.At("llm/bindings/http/targetPort")));
        Assert.Equal(("own/sums.gguf", "/models/sums.gguf"), (manifest.At("llm/bindMounts/0/source"), manifest.At("llm/bindMounts/0/target")));
        Assert.Equal(("qwen3.5:4b;/models/sums.gguf", "off"), (manifest.At("llm/env/Mesh__Models"), manifest.At("llm/env/Mesh__Gpu")));
        Assert.Equal(("{llm-key.value}", "True"), (manifest.At("llm/env/Mesh__HostApiKey"), manifest.At("llm-key/inputs/value/secret")));
        Assert.Equal("Endpoint={llm.bindings.http.url}/v1;Key={llm-key.value}", manifest.At("llm/connectionString"));
        Assert.Equal($"{manifest.At("llm/connectionString")};Model=qwen3.5:4b", manifest.At("chat/connectionString"));
        Assert.Equal("{chat.connectionString}", manifest.At("app/env/ConnectionStrings__chat"));
    }

    private IDistributedApplicationBuilder Create(params string[] arguments) => TestAppHost.Create(_folder.Path, arguments);
}
