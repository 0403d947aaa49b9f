using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Mesh.Hub;
using Mesh.Hub.Names;
using Mesh.Platform.Catalog;
using Mesh.Platform.Keys;
using Mesh.Platform.Network;
using Mesh.Platform.Paths;
using Mesh.Platform.Processes;
using Mesh.Platform.Status;
using Microsoft.Extensions.Configuration;

namespace Mesh.Hosting.Starting;

/// <summary>What both hosts do before they start a service. A service that met these faults could only be restarted again and again.</summary>
public static class MeshStart
{
    /// <summary>Reads the settings, gives named models their files, and checks the catalogue.</summary>
    /// <param name="root">The checkout or the installation, which has the bundled models.</param>
    /// <exception cref="StartException">A setting is wrong, a path does not exist, a name is none, or a catalogue is malformed.</exception>
    public static async Task<MeshSettings> ReadAsync(IConfiguration configuration, string root, TimeProvider time)
    {
        if (VisualCpp.Lack is { } lack)
            throw new StartException(lack);
        RestoredFolder.Apply(configuration, root, Console.Out);
        MeshLock.Apply(configuration, root, Console.Out);
        var mesh = MeshSettings.Read(configuration, root);
        await BranchPresets.ApplyAsync(mesh, Path.Combine(root, "models"), Environment.GetEnvironmentVariable, Console.Out, time);
        var keepsNames = string.Equals(configuration["Mesh:KeepModelNames"], "true", StringComparison.OrdinalIgnoreCase);
        mesh.Models = await NamedModels.ToFilesAsync(mesh.Models, Environment.GetEnvironmentVariable, Console.Out, !Console.IsOutputRedirected, keepsNames);
        try
        {
            foreach (var spec in ModelCatalog.Read(mesh.Models, Environment.CurrentDirectory).Where(s => ModelName.IsOfHub(s.ModelPath)))
                HubName.Parse(spec.ModelPath);
            foreach (var notice in ModelCatalog.Notices(mesh.Models, Environment.CurrentDirectory))
                Console.WriteLine(PlainText.Of(notice));
            return mesh;
        }
        catch (Exception fault) when (fault is CatalogException or HubException)
        {
            throw new StartException($"Mesh__Models: {fault.Message}");
        }
    }

    /// <summary>For AppHost, which would silently ignore these settings.</summary>
    /// <exception cref="StartException">One is given.</exception>
    public static void RefuseNetwork(IConfiguration configuration)
    {
        if (new[] { StartArguments.Host, "Mesh:CertificateFile", "Mesh:CertificateKeyFile" }.Any(name => configuration[name] is { Length: > 0 }))
            throw new StartException("Only `mesh serve` takes --host and --cert (Mesh__Host, Mesh__CertificateFile).");
    }

    /// <summary>Takes the data folder, and says where it is if the user may not know.</summary>
    /// <exception cref="StartException">It is another mesh's, or cannot be used.</exception>
    public static DataFolder HoldData(IConfiguration configuration, MeshSettings mesh)
    {
        if (configuration[PathSettings.Data] is { Length: > 0 } given && Path.GetFullPath(given) is var typed && typed != mesh.Data)
            Console.WriteLine($"This mesh's data is in '{mesh.Data}', where an earlier version put it. To keep it in '{typed}', stop the mesh and move the folder.");
        configuration[PathSettings.Data] = mesh.Data;
        if (ReplacedHome.IsMarked(mesh.Data) && !string.Equals(configuration[ReplacedHome.AllowSetting], "true", StringComparison.OrdinalIgnoreCase))
            throw new StartException($"{ReplacedHome.Warning} {ReplacedHome.Remedy}");
        var folder = DataFolder.Hold(mesh.Data);
        MeshLock.Remember(mesh, configuration);
        LastStart.Write(mesh.Data, configuration);
        LocalTokens.Renew(mesh.Data, mesh.KeysFile is null ? [.. LocalTokens.Services, LocalTokens.Owner] : LocalTokens.Services);
        if (mesh.Data == Installation.Data)
            Console.WriteLine($"Everything is kept in {mesh.Data}.");
        if (ReplacedHome.IsMarked(mesh.Data))
            Console.WriteLine($"warning: {ReplacedHome.Warning} It runs apart from the mesh, as you asked.");
        return folder;
    }

    /// <param name="user">Who wants the port, for the message.</param>
    /// <exception cref="StartException">Something else listens there.</exception>
    public static void CheckPort(int port, string user)
    {
        if (MeshPorts.Try(IPAddress.Loopback, port) is not SocketError.Success and var fault)
            throw new StartException(fault == SocketError.AccessDenied
                ? $"Port {port} for {user} cannot be used by this user. Choose one above 1023."
                : $"Port {port} for {user} is taken. Stop the program that uses it or choose another port.");
    }

    /// <summary>
    /// What sidecars and apps show each other, new at every start unless the user set them. Without them any program of this machine, and any page that tries ports,
    /// could speak to a sidecar as its app, or to an app as its sidecar.
    /// </summary>
    /// <returns>Environment variables. The names are Dapr's own.</returns>
    public static (string Name, string Token)[] MakeTokens(IConfiguration configuration) =>
    [
        .. new[] { "DAPR_API_TOKEN", "APP_API_TOKEN" }
            .Select(name => (name, configuration[name] = configuration[name] is { Length: > 0 } given ? given : RandomNumberGenerator.GetHexString(64, lowercase: true))),
    ];
}
