using System.Diagnostics;
using Aspire.Hosting.MeshServe;
using Mesh.Testing;
using Mesh.Testing.Hub;

namespace Mesh.Aspire.Hosting.Tests.Running;

/// <summary>The real orchestrator runs the built <c>mesh</c>, which downloads from a stand-in for the hub.</summary>
[Trait("Suite", "Full")]
public sealed class RunningMeshTests : IAsyncLifetime
{
    private const string Sums = "hf:acme/Sums-GGUF:Q8_0", Late = "hf.co/acme/Late-GGUF";
    private const string Running = "Running", Failed = "FailedToStart";

    private static readonly byte[] Weights = File.ReadAllBytes(Checkout.Model("arithmetic"));

    private readonly TemporaryFolder _folder = new();
    private StandInHub _hub = null!;

    public async Task InitializeAsync()
    {
        _hub = await StandInHub.StartAsync();
        _hub.Add("acme/Sums-GGUF", "sums-Q8_0.gguf", Weights);
    }

    public async Task DisposeAsync()
    {
        await _hub.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task A_waiter_starts_after_the_download_and_the_models_follow_a_restart_and_a_crash()
    {
        var rest = new TaskCompletionSource();
        _hub.Store.Troubles.Enqueue(new() { BytesSent = Weights.Length * 3 / 4, Rest = rest.Task });
        File.Copy(Checkout.Model("arithmetic"), Path.Combine(_folder.Path, "My Sums.v2.gguf"));
        var mesh = AddMesh();
        AddWaiter(mesh.AddModel("sums", Sums));
        mesh.AddModel("file", "My Sums.v2.gguf");
        // As an AppHost does that runs the router itself.
        mesh.ApplicationBuilder.AddMeshModel(new(mesh.GetEndpoint("http")), "mesh", "ensemble");
        string[] models = ["sums", "file", "ensemble"];
        await using var app = new RunningApp(mesh.ApplicationBuilder);

        await Eventually.HoldsAsync(() => app.StateOf("sums") is { } state && state.StartsWith("Downloading") && state != "Downloading 0%");
        await app.LogsAsync("sums", "MB are here");
        Assert.Equal("Waiting", app.StateOf("waiter"));
        rest.SetResult();
        await app.ShowsAsync("waiter", "Finished");
        await app.AssertAddsAsync("sums", host: "aspire.dev.internal");
        await AssertAllAnswerAsync();

        Assert.True((await app.CommandAsync("llm", KnownResourceCommands.StopCommand)).Success);
        await app.ShowsAsync("sums", "Waiting");
        Assert.True((await app.CommandAsync("llm", KnownResourceCommands.StartCommand)).Success);
        await AssertAllAnswerAsync();

        Process.GetProcessById(app.ProcessOf("llm")).Kill();
        await app.ShowsAsync("sums", Failed);
        await app.LogsAsync("sums", "The mesh 'llm' has ended");
        Assert.True((await app.CommandAsync("llm", KnownResourceCommands.StartCommand)).Success);
        foreach (var model in models)
            await app.LeavesAsync(model, Failed);
        await AssertAllAnswerAsync();
        Assert.Equal(1, _hub.Store.CopiesSent);

        async Task AssertAllAnswerAsync()
        {
            foreach (var model in models)
            {
                await app.ShowsAsync(model, Running);
                await app.AssertAddsAsync(model);
            }
        }
    }

    [Fact]
    public async Task A_model_that_cannot_be_had_says_why_to_its_waiters_and_the_others_answer()
    {
        _folder.Write("broken.gguf", "This is no model, and it is long enough to have a header.");
        var mesh = AddMesh();
        AddWaiter(mesh.AddModel("typo", "qwen3.5:4x"));
        mesh.AddModel("late", Late);
        mesh.AddModel("missing", "missing.gguf");
        mesh.AddModel("broken", "broken.gguf");
        mesh.AddModel("sums", Sums);
        await using var app = new RunningApp(mesh.ApplicationBuilder);

        foreach (var (model, cause) in new[] { ("typo", "not found"), ("late", "acme/Late-GGUF"), ("missing", "does not exist"), ("broken", "GGUF") })
        {
            await app.ShowsAsync(model, Failed);
            await app.LogsAsync(model, cause);
        }
        await app.LogsAsync("waiter", "Model 'typo': model 'qwen3.5:4x' not found");
        await app.ShowsAsync("waiter", Failed);
        await app.ShowsAsync("sums", Running);
        await app.AssertAddsAsync("sums");

        Assert.False((await app.CommandAsync("late", "pull")).Success);
        _hub.Add("acme/Late-GGUF", "late-Q4_K_M.gguf", Weights);
        Assert.True((await app.CommandAsync("late", "pull")).Success);
        await app.LeavesAsync("late", Failed);
        await app.ShowsAsync("late", Running);
        await app.AssertAddsAsync("late");
    }

    [Fact]
    public async Task A_model_that_the_AppHost_drops_leaves_the_mesh_and_is_not_downloaded_again()
    {
        _hub.Add("acme/Late-GGUF", "late-Q4_K_M.gguf", Weights);
        Assert.Equal([Sums], await KeptAfterRunAsync(Sums));
        Assert.Equal([Late], await KeptAfterRunAsync(Late, dropsOne: true));
        var requests = _hub.Requests.Count;
        Assert.Equal([Sums], await KeptAfterRunAsync(Sums, dropsOne: true));
        Assert.Equal(requests, _hub.Requests.Count);
    }

    [Fact]
    public async Task The_settings_of_another_mesh_in_the_shell_do_not_reach_it()
    {
        var other = Path.Combine(_folder.Path, "other");
        string[] paths = ["Mesh__Data", "Mesh__Models", "Mesh__ApiKeysFile", "Mesh__Governance__MemberKeys", "Mesh__Governance__Genesis",
            "Mesh__Inference__PromptCacheFolder", "Mesh__SelfPrompt__KeyFile", "Mesh__SelfPrompt__Tasks__CasesFolder"];
        var taken = $"{new Uri(_hub.Url).Port}";
        var variables = paths.ToDictionary(name => name, _ => other);
        (variables["Mesh__Port"], variables["Mesh__GrpcPort"], variables["Mesh__Sidecar"]) = (taken, taken, "daprd");
        try
        {
            foreach (var (name, value) in variables)
                Environment.SetEnvironmentVariable(name, value);
            Assert.Equal([Sums], await KeptAfterRunAsync(Sums));
            Assert.False(Path.Exists(other));
        }
        finally
        {
            foreach (var name in variables.Keys)
                Environment.SetEnvironmentVariable(name, null);
        }
    }

    private async Task<string[]> KeptAfterRunAsync(string model, bool dropsOne = false)
    {
        var mesh = AddMesh();
        mesh.AddModel("model", model);
        await using var app = new RunningApp(mesh.ApplicationBuilder);
        await app.ShowsAsync("model", Running);
        await app.AssertAddsAsync("model");
        await app.LogsAsync("llm", "The mesh is up");
        await Eventually.HoldsAsync(() => Directory.GetFiles(_folder.Path, "models", SearchOption.AllDirectories) is [var note]
            && File.ReadAllText(note).Contains(model));
        if (dropsOne)
            await app.LogsAsync("llm", "no longer names");
        return await app.KeptAsync(mesh.GetEndpoint("http"));
    }

    private IResourceBuilder<MeshResource> AddMesh() => TestAppHost.Create(_folder.Path, $"--PATH={TestAppHost.BuiltTool}").AddMesh("llm")
        .WithEnvironment("HF_ENDPOINT", _hub.Url).WithEnvironment("HF_HOME", Path.Combine(_folder.Path, "cache"));

    private void AddWaiter(IResourceBuilder<IResourceWithConnectionString> model) =>
        model.ApplicationBuilder.AddExecutable("waiter", "dotnet", _folder.Path, "--list-runtimes").WithReference(model).WaitFor(model);
}
