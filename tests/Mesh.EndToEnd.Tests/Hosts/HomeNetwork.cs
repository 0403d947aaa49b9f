using System.Diagnostics;
using System.Net.NetworkInformation;

namespace Mesh.EndToEnd.Tests.Hosts;

/// <summary>
/// A host like a computer at somebody's home, as a network namespace: behind a router that translates addresses and forwards nothing inwards.
/// It reaches this host, and nothing else.
/// </summary>
internal sealed class HomeNetwork : IDisposable
{
    private static readonly string[] Tools = ["ip", "nft", "ss"];
    private readonly string _router = $"mesh-{Environment.ProcessId}-router", _host = $"mesh-{Environment.ProcessId}-host";
    private readonly string _near = $"mesh{Environment.ProcessId}a", _far = $"mesh{Environment.ProcessId}b";
    private readonly string _prefix = FreePrefix();
    private Cable? _line;

    /// <summary>Why there can be none here, or null.</summary>
    public static string? Missing =>
        !OperatingSystem.IsLinux() ? "Needs Linux." :
        !Environment.IsPrivilegedProcess ? "Needs root, for network namespaces." :
        !File.Exists(Cable.Device) ? $"Needs {Cable.Device}." :
        Tools.FirstOrDefault(tool => !IsThere(tool)) is { } tool ? $"Needs `{tool}`." : null;

    /// <summary>Where this host is reached from there.</summary>
    public string Gateway => $"{_prefix}.1";

    /// <summary>The line from the router to this host.</summary>
    public Cable Line => _line ?? throw new InvalidOperationException("The network was not made.");

    /// <summary>What starts a program there, with signals as in a terminal.</summary>
    public string[] Launcher => ["ip", "netns", "exec", _host, "env", "--default-signal"];

    public async Task MakeAsync()
    {
        await IpAsync($"netns add {_router}");
        await IpAsync($"netns add {_host}");
        _line = new(_near, _far);
        await IpAsync($"link set {_far} netns {_router}");
        await IpAsync($"address add {_prefix}.1 peer {_prefix}.2 dev {_near}");
        await IpAsync($"link set {_near} up");
        await IpAsync($"-n {_router} address add {_prefix}.2 peer {_prefix}.1 dev {_far}");
        await IpAsync($"-n {_router} link set {_far} up");
        await IpAsync($"-n {_router} link add home type veth peer name eth0 netns {_host}");
        await IpAsync($"-n {_router} address add 192.168.1.1/24 dev home");
        await IpAsync($"-n {_router} link set home up");
        await IpAsync($"-n {_host} address add 192.168.1.2/24 dev eth0");
        await IpAsync($"-n {_host} link set eth0 up");
        await IpAsync($"-n {_host} link set lo up");
        await IpAsync($"-n {_host} route add default via 192.168.1.1");
        await RunAsync("ip", ["netns", "exec", _router, "sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward"]);
        await RunAsync("ip", ["netns", "exec", _router, "nft", "-f", "-"], $$"""
            table ip home {
                chain out {
                    type nat hook postrouting priority srcnat
                    oifname "{{_far}}" masquerade
                }
                chain through {
                    type filter hook forward priority filter; policy drop
                    ct state established,related accept
                    iifname "home" accept
                }
            }

            """);
    }

    /// <summary>Pulls the host's cable, or plugs it in again.</summary>
    public Task PlugAsync(bool isIn) => IpAsync($"-n {_router} link set home {(isIn ? "up" : "down")}");

    /// <summary>The ports that are open on the host, a line each.</summary>
    public Task<string> OpenPortsAsync() => RunAsync("ip", ["netns", "exec", _host, "ss", "-Hlntup", "not src 127.0.0.1 and not src [::1]"]);

    public void Dispose()
    {
        foreach (var made in new[] { $"-n {_router} link delete {_far}", $"link delete {_near}", $"netns delete {_host}", $"netns delete {_router}" })
            using (var process = Process.Start(new ProcessStartInfo("ip", made) { RedirectStandardError = true }))
                process!.WaitForExit();   // what was never made is not there to be removed
        _line?.Dispose();
    }

    private static Task<string> IpAsync(string arguments) => RunAsync("ip", arguments.Split(' '));

    private static async Task<string> RunAsync(string program, string[] arguments, string input = "")
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true })!;
        await process.StandardInput.WriteAsync(input);
        process.StandardInput.Close();
        var (output, error) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        return process.ExitCode == 0 ? await output : throw new InvalidOperationException($"{program} {string.Join(' ', arguments)}: {await error}");
    }

    private static bool IsThere(string tool) => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Any(folder => File.Exists(Path.Combine(folder, tool)));

    /// <summary>Of 198.18.0.0/15, which is for tests between networks and leads nowhere.</summary>
    private static string FreePrefix()
    {
        var taken = NetworkInterface.GetAllNetworkInterfaces().SelectMany(i => i.GetIPProperties().UnicastAddresses).Select(a => a.Address.ToString()).ToHashSet();
        return Enumerable.Range(0, 1000).Select(_ => $"198.18.{Random.Shared.Next(256)}").First(prefix => !taken.Contains($"{prefix}.1"));
    }
}
