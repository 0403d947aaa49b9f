using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.RegularExpressions;
using Mesh.Hosting.Stopping;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.Serve;

/// <summary>How <c>mesh serve</c> starts and ends.</summary>
[Trait("Suite", "Full")]
public sealed class ServeProcessTests : IDisposable
{
    private const int Terminate = 15;
    private static readonly string Model = Path.Combine(Checkout.Root, "models", "arithmetic.gguf");

    private readonly TemporaryFolder _folder = new();
    private readonly int _port = MeshFixture.FreePort();

    private string Data => Path.Combine(_folder.Path, "data");

    public void Dispose() => _folder.Dispose();

    [Theory, InlineData(true), InlineData(false)]
    public async Task It_serves_the_model_that_is_named_without_a_warning_and_stops_everything_when_asked(bool bySignal)
    {
        await using var serve = Start(Model);
        await serve.SaysAsync("The mesh is up.");
        using var router = new HttpClient { BaseAddress = new($"http://127.0.0.1:{_port}") };
        Assert.Contains("42", await router.AskAsync("What is 17 + 25?", "arithmetic"));
        var child = Assert.Single(serve.Children);

        await using (var second = new ServeProcess([$"--Mesh:Data={Data}", $"--Mesh:Port={MeshFixture.FreePort()}"], comesBack: false))
            Assert.Equal(1, await second.ExitAsync());

        Assert.True(bySignal ? MeshFixture.Kill(serve.Parent.Id, Terminate) == 0 : await StopPort.AskAsync(Data, TimeProvider.System, default));
        Assert.Equal(0, await serve.ExitAsync());
        Assert.False(ServeProcess.IsAlive(child));
        Assert.StartsWith("Stopped everything", serve.Parent.Lines.Last());
        Assert.DoesNotContain(serve.Parent.Lines, line => Regex.IsMatch(line, "(?i)warning|error|exception"));
    }

    [Fact]
    public async Task After_a_stored_halt_it_loads_nothing_until_people_resume()
    {
        using var router = new HttpClient { BaseAddress = new($"http://127.0.0.1:{_port}") };
        var people = new People(router, Data);
        await using (var first = Start(Model))
        {
            await first.SaysAsync("The mesh is up.");
            await (await people.ReadyAsync(MeshRun.Limit)).HaltAsync("ben");
        }
        await using var serve = Start(Model, "--verbose");
        await serve.SaysAsync("governance is up");
        Assert.DoesNotContain("is loaded", serve.Said);
        await people.ResumeAllAsync(MeshRun.Limit);
        Assert.Contains("42", await router.AskAsync("What is 17 + 25?", "arithmetic"));
    }

    [Theory, InlineData("--Mesh:OwnWorkers=false"), InlineData("--Mesh:Transport=actor"), InlineData("--Mesh:Governance:OnLeaseLost=halt")]
    public async Task Its_child_also_answers_with_signatures_with_either_transport_or_under_a_lease(string setting)
    {
        await using var serve = Start(Model, setting);
        await serve.SaysAsync("The mesh is up.");
        using var router = new HttpClient { BaseAddress = new($"http://127.0.0.1:{_port}") };
        Assert.Contains("42", await router.AskAsync("What is 17 + 25?", "arithmetic"));
    }

    [Fact]
    public async Task Replicas_get_a_second_process()
    {
        var catalogue = Path.Combine(_folder.Path, "models.json");
        await File.WriteAllTextAsync(catalogue, JsonSerializer.Serialize(new { experts = new[] { new { path = Model, replicas = 2 } } }));
        await using var serve = Start(catalogue);
        await serve.SaysAsync("The mesh is up.");
        Assert.Equal(2, serve.Children.Length);
        using var router = new HttpClient { BaseAddress = new($"http://127.0.0.1:{_port}") };
        Assert.Contains("42", await router.AskAsync("What is 17 + 25?", "arithmetic"));
    }

    [Theory]
    [InlineData("absent.gguf", "absent.gguf' does not exist")]
    [InlineData("--data=folder", "Did you mean --Mesh:Data=VALUE?")]
    [InlineData("--Mesh:Sidecar=daprd", "only the embedded sidecar")]
    [InlineData("--Mesh:Ensemble:K=many", "Mesh__Ensemble__K")]
    [InlineData("--Mesh:Worker:MemoryBudget=lots", "Mesh__Worker__MemoryBudget")]
    public async Task A_wrong_word_ends_it_and_is_named(string word, string message)
    {
        await using var serve = Start(word);
        Assert.Equal(1, await serve.ExitAsync());
        Assert.Contains(serve.Parent.Lines, line => line.StartsWith("error: ", StringComparison.Ordinal) && line.Contains(message, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_taken_port_is_named()
    {
        using var other = new TcpListener(IPAddress.Loopback, _port);
        other.Start();
        await using var serve = Start();
        Assert.Equal(1, await serve.ExitAsync());
        Assert.Contains($"Port {_port} for 'router'", serve.Said);
    }

    private ServeProcess Start(params string[] words) => new([$"--Mesh:Data={Data}", $"--Mesh:Port={_port}", .. words], comesBack: false);
}
