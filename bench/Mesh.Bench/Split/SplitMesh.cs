using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Bench.Peer;
using Mesh.Bench.Running;
using Mesh.EndToEnd.Tests.Hosts;
using Mesh.Testing;

namespace Mesh.Bench.Split;

/// <summary><c>mesh serve</c> and one own machine, each with the same budget.</summary>
internal sealed class SplitMesh(Server mesh) : IAsyncDisposable
{
    private Server? _machine;

    public Server Server => mesh;

    /// <summary>Private memory of the mesh and of the machine.</summary>
    public (double Mesh, double Machine) Megabytes => (mesh.Use().Megabytes, _machine!.Use().Megabytes);

    /// <summary>From <c>mesh join</c> to the first token, with the fetching of both stages.</summary>
    public double JoinSeconds { get; private set; }

    /// <param name="home">Where the machine is; each side then has a core of its own. Null: on loopback, and both have all cores.</param>
    public static async Task<SplitMesh> StartAsync(string models, long budget, HomeNetwork? home)
    {
        var (program, gateway) = (Server.MeshCommand, Ports.Free(1)[0]);
        var split = new SplitMesh(new(
            _ => [.. Launcher(0), .. program, "serve", $"--Mesh:Gateway:Address={home?.Gateway ?? "127.0.0.1"}", $"--Mesh:Gateway:Port={gateway}"], models));
        try
        {
            var token = await InviteAsync(split.Server, "sam");
            var clock = System.Diagnostics.Stopwatch.StartNew();
            split._machine = new(_ => [.. home?.Launcher ?? [], .. Launcher(1), .. program, "join", token], models: "");
            await split.Server.FirstAnswerAsync();
            split.JoinSeconds = clock.Elapsed.TotalSeconds;
            return (await split.StagesAsync()).Length == 2 ? split : throw new BenchException("The model is not in two stages. Give a budget that holds more than half of it.");
        }
        catch
        {
            await split.DisposeAsync();
            throw;
        }

        string[] Launcher(int core) => [.. home is null ? [] : OnCore(core), "env", $"Mesh__Worker__MemoryBudget={budget}"];
    }

    public static string[] OnCore(int core) => ["taskset", "-c", $"{core}"];

    public async Task<JsonElement[]> StagesAsync() =>
        (await mesh.Client.GetFromJsonAsync<JsonElement>("/mesh/experts")).GetProperty("experts")[0].TryGetProperty("chain", out var chain)
            ? [.. chain.GetProperty("stages").EnumerateArray()]
            : [];

    public async ValueTask DisposeAsync()
    {
        await (_machine?.DisposeAsync() ?? default);
        await mesh.DisposeAsync();
    }

    /// <summary>The token for an own machine, once governance has started.</summary>
    public static async Task<string> InviteAsync(Server home, string name)
    {
        string? token = null;
        await Eventually.HoldsAsync(
            async () => (token = await TryInviteAsync(home, name)) is not null, "the mesh invites a machine", TimeSpan.FromMinutes(3));
        return token!;
    }

    private static async Task<string?> TryInviteAsync(Server home, string name)
    {
        using var invite = Server.Start(
            [.. Server.MeshCommand, "invite", "--name", name, "--own", "--json", "--url", $"{home.Client.BaseAddress}"],
            new() { ["Mesh__Data"] = home.Data });
        var said = await invite.StandardOutput.ReadToEndAsync();
        await invite.WaitForExitAsync();
        return invite.ExitCode == 0 ? JsonElement.Parse(said).GetProperty("token").GetString() : null;
    }
}
