using Mesh.Contracts.Settings;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Hosting;

namespace ServiceDefaults;

/// <summary>How every service of the mesh begins and ends.</summary>
public static class Service
{
    /// <summary>The folder where the command is typed may hold an appsettings.json of something else.</summary>
    private static readonly string OwnFolder = $"--contentRoot={AppContext.BaseDirectory}";

    /// <summary>Builds it with <see cref="Defaults"/> and runs it until it is stopped.</summary>
    /// <returns>The exit code: 0, or <see cref="SettingException.ExitCode"/> after one line a fault on standard error.</returns>
    public static async Task<int> RunAsync(string[] args, Action<WebApplicationBuilder> add, Action<WebApplication> map)
    {
        try
        {
            var builder = WebApplication.CreateBuilder([OwnFolder, .. args]);
            foreach (var (setting, path) in PathSettings.Resolve(GivenPath.Here, setting => builder.Configuration[setting]))
                builder.Configuration[setting] = path;
            MeshProxy.Install(PartAddresses.Read(builder.Configuration));
            builder.AddServiceDefaults();
            add(builder);
            var app = builder.Build();
            map(app);
            app.MapDefaultEndpoints();
            await app.RunAsync();
            return Environment.ExitCode;
        }
        catch (Exception fault) when (SettingFault.Lines(fault) is { } lines)
        {
            return Refuse(lines);
        }
    }

    /// <summary>Ends a service that found only after its start that a setting is wrong.</summary>
    public static void End(IHostApplicationLifetime life, SettingException fault)
    {
        Environment.ExitCode = Refuse(SettingFault.Lines(fault)!);
        life.StopApplication();
    }

    private static int Refuse(IReadOnlyList<string> lines)
    {
        foreach (var line in lines)
            Console.Error.WriteLine(SettingException.LinePrefix + line);
        return SettingException.ExitCode;
    }
}
