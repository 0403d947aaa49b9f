using System.Text.Json;
using System.Text.RegularExpressions;
using Mesh.Bench.Peer;
using Mesh.Bench.Running;

namespace Mesh.Bench.Servers;

/// <summary>A new machine joins a new mesh. <c>--lan</c> announces by multicast, so both run in a network namespace that has only loopback.</summary>
internal static partial class PairingTime
{
    /// <summary>This program runs with it in the namespace.</summary>
    public const string Verb = "pairing-round";

    private static readonly string[] OnLoopback = ["env", "MESH_LAN_INTERFACE=lo"];

    public static async Task MeasureAsync(Results results, int rounds)
    {
        const string What = "from mesh join to the first token at the door, s";
        results.Section = "pairing";
        var seconds = new List<double>();
        while (seconds.Count < rounds)
            seconds.Add(JsonSerializer.Deserialize<double>(await Commands.RunAsync(
                ["unshare", "--map-root-user", "--net", "sh", "-c", $"ip link set lo up && exec dotnet \"$0\" {Verb}", typeof(PairingTime).Assembly.Location])));
        Target.AtMost(What, 15, results.Add(What, seconds.Median(), "0.0"), "0.0");
    }

    /// <summary>Prints the seconds.</summary>
    public static async Task<int> RunInsideAsync()
    {
        await using var mesh = new Server(_ => [.. OnLoopback, Commands.Mesh, "serve", "--lan"], Models.Larger);
        await mesh.FirstAnswerAsync();
        await Commands.GatewayAsync(mesh);
        var digits = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var machine = new Server(_ => [.. OnLoopback, Commands.Mesh, "join", "127.0.0.1", "--name", "sam"], models: "", line =>
        {
            Console.Error.WriteLine(line);
            if (Digits().Match(line) is { Success: true } shown)
                digits.TrySetResult(shown.Groups[1].Value);
        });
        await Commands.RunAsync(mesh, "pair", await digits.Task.WaitAsync(TimeSpan.FromMinutes(2)), "--own");
        Console.WriteLine(JsonSerializer.Serialize(await machine.FirstAnswerAsync()));
        return 0;
    }

    [GeneratedRegex(@"digits are (\d{6})")]
    private static partial Regex Digits();
}
