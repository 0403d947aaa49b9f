using Mesh.Platform.Processes;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.Archives;

/// <summary>What a person does with the <c>mesh</c> command in a container.</summary>
/// <param name="mesh">How the shell starts it.</param>
internal sealed class InstalledMesh(Container container, string mesh = "mesh")
{
    /// <summary>An emulated processor is slow.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(15), Pause = TimeSpan.FromSeconds(1);

    public Task<ChildResult> RunAsync(string words) => container.RunAsync($"{mesh} {words} </dev/null");

    /// <summary>Starts it in the background, and waits until it is up.</summary>
    public async Task StartAsync(string words)
    {
        await container.RunAsync($"({mesh} {words} & echo $! >pid; wait $!; echo \"ended with $?\") </dev/null >log 2>&1 &").SucceedsAsync();
        Assert.DoesNotMatch("ended with|error:|restarting", await LogAsync("The mesh is up."));
    }

    public async Task StopAsync()
    {
        await container.RunAsync("kill $(cat pid)").SucceedsAsync();
        Assert.EndsWith("ended with 0", await LogAsync("ended with"));
    }

    public Task<ChildResult> AskAsync() => RunAsync("chat model 'What is 17 + 25?' --temperature 0");

    public async Task AnswersAsync() => Assert.Contains("42", await AskAsync().SucceedsAsync());

    public async Task VoteAsync()
    {
        await Eventually.HoldsAsync(async () => (await RunAsync("status --json")).Output.Contains("\"held\""), "governance holds the lease", Limit, pause: Pause);
        var proposal = (await RunAsync("propose rate-limit 6000 --reason 'a test' --as ada --wait false").SucceedsAsync()).Split('\n')[^1].Trim();
        foreach (var member in (string[])["ben", "cleo"])
            await RunAsync($"approve {proposal} --as {member} --yes").SucceedsAsync();
        Assert.Contains("promoted", await RunAsync($"show {proposal} --wait").SucceedsAsync());
    }

    public async Task HaltAsync()
    {
        Assert.Contains("Halted", await RunAsync("halt --reason 'a test' --as ben --yes").SucceedsAsync());
        await IsHaltedAsync();
    }

    public async Task IsHaltedAsync() => Assert.Contains("halted", (await AskAsync()).Error, StringComparison.OrdinalIgnoreCase);

    /// <returns>The log, once it has these words or the mesh has ended.</returns>
    private async Task<string> LogAsync(string words)
    {
        var log = "";
        await Eventually.HoldsAsync(
            async () => (log = (await container.RunAsync("cat log")).Output).Contains(words) || log.Contains("ended with"), words, Limit, () => log, pause: Pause);
        return log;
    }
}
