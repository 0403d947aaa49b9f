using Mesh.Contracts.Settings;
using Mesh.Contracts.Texts;
using Mesh.Platform.Network;
using Mesh.Platform.Paths;
using Mesh.Platform.Status;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ServiceDefaults;

/// <summary>How every service of the mesh begins and ends.</summary>
public static class Service
{
    /// <summary>The folder where the command is typed may hold an appsettings.json of something else.</summary>
    private static readonly string OwnFolder = $"--contentRoot={AppContext.BaseDirectory}";

    /// <summary>Builds it with <see cref="Defaults"/> and runs it until it is stopped.</summary>
    /// <returns>
    /// The exit code: 0; <see cref="SettingException.ExitCode"/> when a setting or a file must be mended; <see cref="NewerFormatException.ExitCode"/>;
    /// 1 when another start may succeed. Each fault is a line on standard error.
    /// </returns>
    public static async Task<int> RunAsync(string[] args, Action<WebApplicationBuilder> add, Action<WebApplication> map)
    {
        try
        {
            var builder = WebApplication.CreateBuilder([OwnFolder, .. args]);
            foreach (var (setting, value) in RenamedSettings.Resolve(setting => builder.Configuration[setting]))
                builder.Configuration[setting] = value;
            foreach (var (setting, path) in PathSettings.Resolve(GivenPath.Here, setting => builder.Configuration[setting]))
                builder.Configuration[setting] = path;
            MeshProxy.Install(PartAddresses.Read(builder.Configuration));
            builder.AddServiceDefaults();
            add(builder);
            await using var app = builder.Build();
            map(app);
            app.MapDefaultEndpoints();
            await app.StartAsync();
            var background = app.Services.GetServices<IHostedService>().OfType<BackgroundService>().ToArray();
            await app.WaitForShutdownAsync();
            // The host only logs why a background service ended it, and LogLines leaves these faults out.
            var said = background.Select(service => service.ExecuteTask?.Exception).OfType<Exception>().SelectMany(fault => SettingFault.Lines(fault) ?? []).ToArray();
            return said.Length > 0 ? Fail(said) : Environment.ExitCode;
        }
        catch (Exception fault) when (SettingFault.Lines(fault) is { } lines)
        {
            return SettingFault.MayPass(fault) ? Fail(lines) : Refuse(fault);
        }
    }

    /// <summary>Ends a service that found only after its start that a setting is wrong, or that its data are newer than it is.</summary>
    public static void End(IHostApplicationLifetime life, Exception fault)
    {
        Environment.ExitCode = Refuse(fault);
        life.StopApplication();
    }

    /// <summary>Without the prefix of <see cref="Refuse"/>: the AppHost keeps such lines back until a service ends with the code of a wrong setting.</summary>
    private static int Fail(IReadOnlyList<string> lines)
    {
        foreach (var line in lines)
            Console.Error.WriteLine(PlainText.OfLines(line));
        return 1;
    }

    private static int Refuse(Exception fault)
    {
        foreach (var line in SettingFault.Lines(fault)!)
            Console.Error.WriteLine(SettingException.LinePrefix + PlainText.OfLines(line));
        return fault.GetBaseException() is NewerFormatException ? NewerFormatException.ExitCode : SettingException.ExitCode;
    }
}
