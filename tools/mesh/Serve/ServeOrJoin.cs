using Mesh.Contracts.Settings;
using Mesh.Hosting.Serve;
using Mesh.Hosting.Starting;
using Mesh.Joining;
using Mesh.Joining.Computers;
using Mesh.Joining.Dialling;
using Mesh.Platform.Network;
using Mesh.Platform.Paths;
using Mesh.Platform.Status;
using Microsoft.Extensions.Configuration;
using Router.Api;

namespace Mesh.Tool.Serve;

/// <summary>What <c>mesh serve</c> runs: the data folder's own mesh, or the machine of a <see cref="JoinedComputer"/>.</summary>
internal static class ServeOrJoin
{
    /// <summary>Whoever gives one of these wants a mesh of their own.</summary>
    private static readonly string[] OfHome = ["Mesh:Lan", "Mesh:Host", "Mesh:Gateway:Address", "Mesh:ApiKeysFile", "Mesh:Oidc:Authority"];

    /// <inheritdoc cref="ServeHost.RunAsync(string[], IServePrograms, TimeProvider)"/>
    public static async Task RunAsync(string[] words, TimeProvider time)
    {
        var configuration = new ConfigurationBuilder().AddEnvironmentVariables().AddCommandLine(Arguments.Read(words)).Build();
        var computer = new JoinedComputer(
            configuration[PathSettings.Data] is { Length: > 0 } given ? GivenPath.Here.ResolveData(given) : Installation.DataOf(Installation.Root));
        try
        {
            var isMachine = computer.IsMachine && !OfHome.Any(setting => configuration[setting]?.ToLowerInvariant() is not (null or "" or "false"));
            if (isMachine && DoorAddress.Find(computer.Folder) is { } door && new Uri(door).Port == MeshPorts.Read(name => configuration[name]).Router)
                throw new StartException($"This computer is already running as a machine at {door}. `mesh pull` adds a model, and `mesh down` stops it.");
            if (!isMachine || MachineProcess.IsRunningIn(computer.Folder))
            {
                if (computer.IsMachine)
                    Console.WriteLine("This computer has joined another mesh. With these settings it starts a separate one of its own.");
                else if (computer.Refusal is { } refusal)
                    Console.WriteLine(PlainText.Of($"{refusal} {JoinedComputer.AfterRefusal}"));
                await ServeHost.RunAsync(words, new ServePrograms(), time);
                if (!computer.IsAskedToSwitch)
                    return;
            }
            else if (configuration["Mesh:Models"] is { Length: > 0 })
                computer.Serve((await MeshStart.ReadAsync(configuration, Installation.Root, time)).Models);
            await RunMachineAsync(computer.Folder, Arguments.Read(words));
        }
        catch (SettingException fault)
        {
            throw new StartException(fault.Message);
        }
    }

    private static async Task RunMachineAsync(string folder, string[] settings)
    {
        Console.WriteLine("This computer has joined a mesh, and runs as one of its machines. `mesh leave` ends that.");
        try
        {
            var options = new JoinOptions(folder, null, Environment.CurrentDirectory, null, settings) { RunRouter = LocalRouter.RunAsync };
            await MachineProcess.UntilSignalAsync(
                stop => MachineProcess.RunAsync(options, line => Console.WriteLine(PlainText.Of(line)), stop), CancellationToken.None);
        }
        catch (Exception fault) when (fault is JoinRefusedException or InvalidDataException)
        {
            throw new StartException($"{fault.Message} `mesh join` pairs again, and `mesh leave` ends the membership.");
        }
    }
}
