using System.Net;
using System.Net.Sockets;
using Mesh.Contracts.Settings;
using Mesh.Contracts.Timing;
using Mesh.Platform.Network;
using Mesh.Platform.Paths;
using Microsoft.Extensions.Configuration;

namespace Mesh.Doctor;

/// <summary>The ports that AppHost wants: free, held by a mesh, or by something else.</summary>
internal static class PortCheck
{
    private const int MaxAnswerBytes = 1 << 20;
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(3);

    private sealed record Wanted(IPAddress Address, int Port, string User, string Setting);

    /// <exception cref="SettingException">A port or the gateway's address is none.</exception>
    public static async Task<Finding[]> RunAsync(IConfiguration settings, string data, TimeProvider time, CancellationToken cancellationToken)
    {
        var wanted = Read(settings).ToArray();
        if (DataLock.IsHeld(data))
            return RouterAddress.Read(data) is { } address && !address.EndsWith($":{wanted[0].Port}", StringComparison.Ordinal)
                ? [Finding.Warning("ports", $"The mesh of this data folder is already running at {address}.", $"To move it to port {wanted[0].Port}, stop it first.")]
                : [.. wanted.Select(port => IsTaken(port) ? Finding.Ok("ports", $"{Name(port)} is used by the running mesh.") : Look(port, wanted, isMesh: false))];
        if (DoorAddress.Find(data) is { } door && door.EndsWith($":{wanted[0].Port}", StringComparison.Ordinal))
            return [Finding.Ok("ports", $"{Name(wanted[0])} is used by this computer's joined machine.")];
        var isMesh = IsTaken(wanted[0]) && await IsMeshAsync(wanted[0].Port, time, cancellationToken);
        return [.. wanted.Select((port, index) => Look(port, wanted, isMesh && index == 0))];
    }

    /// <summary>The router's comes first.</summary>
    private static IEnumerable<Wanted> Read(IConfiguration settings)
    {
        var ports = MeshPorts.Read(name => settings[name]);
        yield return new(IPAddress.Loopback, ports.Router, "router", "Mesh__Port");
        if (ports.Grpc is { } grpc)
            yield return new(IPAddress.Loopback, grpc, "gRPC service", "Mesh__GrpcPort");
        foreach (var (variable, port) in Installation.IsArchive ? [] : MeshPorts.OfDashboard(name => settings[name]))
            yield return new(IPAddress.Loopback, port, "dashboard", variable);
        var given = settings["Mesh:Gateway:Address"] is { Length: > 0 } named ? named : bool.TryParse(settings["Mesh:Lan"], out var isLan) && isLan ? "0.0.0.0" : null;
        if (given is null)
            yield break;
        if (!IPAddress.TryParse(given, out var address) || MeshPorts.Try(address, 0) != SocketError.Success)
            throw new SettingException($"Mesh__Gateway__Address is '{given}'; it must be an address of this machine, or 0.0.0.0 for all of them.");
        if (ports.Gateway == IPEndPoint.MaxPort)
            throw new SettingException($"Mesh__Gateway__Port is {ports.Gateway}; it must be lower, because the second worker uses the next port.");
        yield return new(address, ports.Gateway, "first gateway", "Mesh__Gateway__Port");
        yield return new(address, ports.Gateway + 1, "second gateway", "Mesh__Gateway__Port");
    }

    private static Finding Look(Wanted port, Wanted[] all, bool isMesh)
    {
        var other = $"choose another port with {port.Setting}.";
        if (Array.Find(all, one => one.Port == port.Port && (one.Address.Equals(port.Address) || port.Address.Equals(IPAddress.Any))) is { } first && first != port)
            return Finding.Error("ports", $"{Name(port)} is also the port of the {first.User}.", $"Choose another port with {port.Setting}.");
        return MeshPorts.Try(port.Address, port.Port) switch
        {
            SocketError.Success => Finding.Ok("ports", $"{Name(port)} is free."),
            SocketError.AccessDenied => Finding.Error("ports", $"{Name(port)} cannot be used by this user.", $"Choose a port above 1023 with {port.Setting}."),
            _ when isMesh => Finding.Error("ports", $"{Name(port)} is used by a running mesh with another data folder.", $"Use that mesh, stop it, or {other}"),
            _ => Finding.Error("ports", $"{Name(port)} is used by another program.", $"Stop that program, or {other}"),
        };
    }

    private static bool IsTaken(Wanted port) => MeshPorts.Try(port.Address, port.Port) == SocketError.AddressAlreadyInUse;

    private static string Name(Wanted port) => $"{port.Port} ({port.User})";

    /// <summary>By the console's page, which needs no API key. None may be sent, since anything may listen there.</summary>
    private static async Task<bool> IsMeshAsync(int port, TimeProvider time, CancellationToken cancellationToken)
    {
        using var http = new HttpClient(HttpHandlers.Direct()) { MaxResponseContentBufferSize = MaxAnswerBytes };
        http.DefaultRequestHeaders.Accept.ParseAdd("text/html");
        using var deadline = new Deadline(AnswerTimeout, time, cancellationToken);
        try
        {
            using var answer = await http.GetAsync($"http://127.0.0.1:{port}/", deadline.Token);
            return (await answer.Content.ReadAsByteArrayAsync(deadline.Token)).AsSpan().IndexOf("<title>Mesh console</title>"u8) >= 0;
        }
        catch (Exception fault) when (fault is HttpRequestException or OperationCanceledException)
        {
            return false;
        }
    }
}
