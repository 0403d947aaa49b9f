using Mesh.Contracts.Experts;
using Mesh.Contracts.Streams;
using Mesh.Platform.Catalog;
using Mesh.Platform.Processes;
using Mesh.Testing;

namespace Router.Api.Tests.Workers.Runners;

public sealed class ChildStartTests : IAsyncLifetime
{
    private static readonly ExpertSpec Code = WorkerHost.Spec("code");

    private readonly ChildHost _child = new();

    [Fact]
    public async Task The_only_model_is_loaded_before_there_is_a_router_and_the_table_adopts_it()
    {
        // The note of another catalogue does not count.
        new FirstModel(_child.Data.Path, Code.ModelPath).Write(Code);
        await StartAsync("unix is loaded");
        await _child.InitializeAsync();
        Assert.Single(_child.Log, line => line.Contains("is loaded"));
    }

    [Fact]
    public async Task The_last_leader_is_loaded_first_and_freed_if_the_router_does_not_want_it()
    {
        new FirstModel(_child.Data.Path, RunnerHost.Spec.ModelPath).Write(Code);
        await StartAsync("code is loaded");
        await _child.InitializeAsync();
        Assert.Contains(_child.Log, line => line.Contains("code is unloaded"));
    }

    [Fact]
    public async Task A_note_that_was_cut_off_costs_only_the_early_load()
    {
        new FirstModel(_child.Data.Path, RunnerHost.Spec.ModelPath).Write(Code);
        var note = Assert.Single(Directory.GetFiles(_child.Data.Path));
        File.WriteAllText(note, File.ReadAllText(note)[..^20]);
        _child.StartChild(ChildStart.ModelFirst);
        await _child.InitializeAsync();
        Assert.DoesNotContain(_child.Log, line => line.Contains("Expert code"));
    }

    [Fact]
    public async Task A_caller_without_the_token_gets_no_answer()
    {
        await _child.InitializeAsync();
        using var link = await RunnerLink.DialAsync(_child.Port, "guess", default);
        await link.WriteAsync<RunnerCall>(new RunnerCall.Profile(), default);
        await Assert.ThrowsAnyAsync<IOException>(() => link.ReadAsync<RunnerReply>(default));
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _child.DisposeAsync();

    private Task StartAsync(string awaited)
    {
        _child.StartChild(ChildStart.ModelFirst);
        return Eventually.HoldsAsync(() => _child.Log.Any(line => line.Contains(awaited)), awaited, seen: () => string.Join('\n', _child.Log));
    }
}
