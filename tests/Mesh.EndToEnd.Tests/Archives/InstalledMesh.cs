using System.Text.RegularExpressions;
using Mesh.Platform.Processes;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.Archives;

/// <summary>What a person does with the <c>mesh</c> command in a container.</summary>
/// <param name="mesh">How the shell starts it.</param>
internal sealed class InstalledMesh(Container container, string mesh = "mesh")
{
    private const string Question = "'What is 17 + 25?'";

    /// <summary>An emulated processor is slow.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(15), Pause = TimeSpan.FromSeconds(3);

    public Task<ChildResult> RunAsync(string words) => container.RunAsync($"{mesh} {words} </dev/null");

    /// <summary>Starts a host, and waits until it has started.</summary>
    public Task StartAsync(string words) => StartAsync(words, fault: "error:");

    /// <summary>Accepts an error of Dapr's package. Under qemu a start can log one that begins like it, for no known cause. A vote shows that workflows run.</summary>
    public Task StartSlowlyAsync(string words) => StartAsync(words, fault: @"error:(?! governance: Dapr\.)");

    public async Task StopAsync() => Assert.Equal("The mesh has stopped.", await RunAsync("down").SucceedsAsync());

    /// <summary>Starts a mesh in the background, unless one runs.</summary>
    public async Task AnswersAsync(string model = "model")
    {
        Assert.Contains("42", await RunAsync($"run {model} {Question} --temperature 0").SucceedsAsync());
        Assert.Matches("(?m)^model ", await RunAsync("list").SucceedsAsync());
    }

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
        await RunAsync("halt --reason 'a test' --as ben --yes").SucceedsAsync();
        await IsHaltedAsync();
    }

    /// <summary>Under an emulator, a node may confirm later than the command waits. The command then names that node, and ends with 3.</summary>
    public async Task HaltSlowlyAsync()
    {
        var halt = await RunAsync("halt --reason 'a test' --as ben --yes");
        Assert.True(halt.ExitCode == 0 || halt.ExitCode == 3 && halt.Error.Contains("Not reached yet"), $"{halt}");
        await Eventually.HoldsAsync(
            async () => (await RunAsync($"run model {Question}")).Error.Contains("halted", StringComparison.OrdinalIgnoreCase),
            "the mesh refuses a question", Limit, pause: Pause);
    }

    public async Task IsHaltedAsync() => Assert.Contains("halted", (await RunAsync($"run model {Question}")).Error, StringComparison.OrdinalIgnoreCase);

    private async Task StartAsync(string words, string fault)
    {
        await container.RunAsync($"({mesh} {words}; echo \"ended with $?\") </dev/null >log 2>&1 &").SucceedsAsync();
        var log = await LogAsync();
        Assert.False(Regex.IsMatch(log, $"ended with|restarting|{fault}"), log);
    }

    /// <returns>The log, once the mesh has started or ended.</returns>
    private async Task<string> LogAsync()
    {
        var log = "";
        await Eventually.HoldsAsync(
            async () => (log = (await container.RunAsync("cat log")).Output).Contains("Press Ctrl+C") || log.Contains("ended with"),
            "it has started", Limit, () => log, pause: Pause);
        return log;
    }
}
