using Mesh.Store;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.State;

namespace Router.Api.Tests;

/// <summary>Routers that share one database. Each has a folder of its own.</summary>
internal sealed class SharedRouters(TestDatabase database) : IAsyncDisposable
{
    private readonly TemporaryFolder _folders = new();
    private readonly List<(RouterHost Host, ScriptedLoop Loop)> _running = [];

    public TestDatabase Database => database;

    public static SharedJournal JournalOf(RouterHost router) => router.Services.GetRequiredService<SharedJournal>();

    public string FolderOf(string name) => Directory.CreateDirectory(Path.Combine(_folders.Path, name)).FullName;

    public ScriptedLoop LoopOf(RouterHost router) => _running.Single(one => one.Host == router).Loop;

    /// <summary>Returns when the router has read what the others know, or has found the database down.</summary>
    public async Task<RouterHost> StartAsync(string name, params string[] settings)
    {
        var loop = new ScriptedLoop();
        var router = await RouterHost.StartAsync(
            loop, null, [$"--Mesh:Data={FolderOf(name)}", $"--Mesh:Database={database.ConnectionString}", .. settings]);
        _running.Add((router, loop));
        await JournalOf(router).RunRoundAsync(TimeSpan.FromMinutes(2), default);
        return router;
    }

    public async Task StopAsync(RouterHost router)
    {
        _running.RemoveAll(one => one.Host == router);
        await router.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var (router, _) in _running)
            await router.DisposeAsync();
        _folders.Dispose();
    }
}
