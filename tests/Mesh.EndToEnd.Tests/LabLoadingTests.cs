using System.Text.RegularExpressions;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests;

/// <summary>Which assemblies of <c>labs/</c> the processes of a mesh have loaded, under <c>mesh serve</c> and under AppHost.</summary>
[Trait("Suite", "Full")]
public sealed class LabLoadingTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);
    private static readonly string[] Resources = ["router", "worker-1", "worker-2"];

    [SkippableTheory, InlineData(true), InlineData(false)]
    public Task A_default_mesh_loads_no_lab_until_a_request_asks_for_the_swarm(bool isServed) => RunAsync(new(isServed), async mesh =>
    {
        await mesh.Router.GetStringAsync("/openapi/v1.json");
        await mesh.Router.GetStringAsync("/mesh/learning");
        Assert.Empty(Resources.SelectMany(resource => LabsOf(mesh, resource)));

        await Eventually.AnswersAsync(async () => (await mesh.Router.GetAsync("/mesh/learning/swarm")).IsSuccessStatusCode,
            "the swarm's actors are placed", Limit);

        Assert.Equal(["Mesh.Swarm", "Mesh.Swarm.Dapr"], LabsOf(mesh, "router"));
    });

    [SkippableTheory, InlineData(true), InlineData(false)]
    public Task Settings_load_the_priors_in_the_router_and_the_oscillators_in_a_worker(bool isServed) => RunAsync(
        new(isServed, "--Mesh:Ensemble:Fatigue=0.5", "--Mesh:Inference:BatchWindow=Phases", "--Mesh:Inference:CacheBytes=16777216"), async mesh =>
        {
            Assert.Equal(["Mesh.Experiments"], LabsOf(mesh, "router"));
            await Eventually.AnswersAsync(
                async () => (await mesh.Router.GetStringAsync("/mesh/experts")).Contains("\"window\":\"phases\"", StringComparison.Ordinal),
                "the expert's batches follow its oscillator", Limit);
        });

    private static async Task RunAsync(OneModel mesh, Func<MeshFixture, Task> check)
    {
        try
        {
            Skip.IfNot(OperatingSystem.IsLinux(), "Only Linux shows which files a process has mapped.");
            await mesh.InitializeAsync();
            foreach (var resource in Resources.Append("governance"))
                await mesh.UpAsync(resource, Limit);
            Assert.Contains("42", await mesh.Router.AskAsync("What is 17 + 25?"));
            await check(mesh);
        }
        finally
        {
            await mesh.DisposeAsync();
        }
    }

    private static string[] LabsOf(MeshFixture mesh, string resource)
    {
        var mapped = Regex.Matches(File.ReadAllText($"/proc/{mesh.Pid(resource)}/maps"), @"([^/]+)\.dll$", RegexOptions.Multiline)
            .Select(match => match.Groups[1].Value).ToHashSet();
        Assert.Contains("Mesh.Platform", mapped);
        return [.. mapped.Where(name => Directory.Exists(Path.Combine(Checkout.Root, "labs", name))).Order(StringComparer.Ordinal)];
    }

    private sealed class OneModel(bool isServed, params string[] settings)
        : MeshFixture([$"--Mesh:Models={Checkout.Model("arithmetic")}", .. isServed ? (string[])[] : ["--Mesh:Sidecar=embedded"], .. settings])
    {
        protected override bool IsServed => isServed;

        protected override int ReadyExperts => 1;
    }
}
