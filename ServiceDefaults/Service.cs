using Mesh.Contracts.Settings;
using Mesh.Contracts.Texts;
using Mesh.Platform.Network;
using Mesh.Platform.Paths;
using Mesh.Platform.Status;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ServiceDefaults;

/// <summary>A service of the mesh, and how it begins and ends: as a program of its own, or inside <c>mesh serve</c>.</summary>
/// <param name="add">Adds its parts to the <see cref="Defaults"/>.</param>
/// <param name="map">Maps its routes.</param>
public sealed class Service(Action<WebApplicationBuilder> add, Action<WebApplication> map)
{
    /// <summary>The folder where the command is typed may hold an appsettings.json of something else.</summary>
    private static readonly string OwnFolder = $"--contentRoot={AppContext.BaseDirectory}";

    /// <summary>Runs it as this process, until a signal stops it.</summary>
    /// <returns>
    /// The exit code: 0; <see cref="SettingException.ExitCode"/> when a setting or a file must be mended; <see cref="NewerFormatException.ExitCode"/>;
    /// 1 when another start may succeed. Each fault is a line on standard error.
    /// </returns>
    public Task<int> RunAsync(string[] args) => RunAsync(args, null, ServiceOutput.ToConsole(), CancellationToken.None);

    /// <summary>Runs it until the token stops it, or it ends itself.</summary>
    /// <inheritdoc cref="RunAsync(string[])" path="/returns"/>
    public Task<int> RunAsync(Embedding embedding, CancellationToken stop) =>
        // Watching for an appsettings.json would cost each service a thread and one of the user's few inotify instances.
        RunAsync([$"--applicationName={add.Method.Module.Assembly.GetName().Name}", "--hostBuilder:reloadConfigOnChange=false"], embedding, embedding.Output, stop);

    /// <summary>Ends a service that found only after its start that a setting is wrong, or that its data are newer than it is.</summary>
    public static void End(IHostApplicationLifetime life, ServiceOutput output, Exception fault)
    {
        output.ExitCode = Refuse(output, fault);
        life.StopApplication();
    }

    /// <summary>Runs a host that has a service's settings and log, but no web server.</summary>
    /// <inheritdoc cref="RunAsync(string[])" path="/returns"/>
    public static Task<int> RunPlainAsync(Embedding embedding, Action<IHostApplicationBuilder> add, Func<IHost, Task<int>> run) =>
        GuardAsync(embedding.Output, async () =>
        {
            var builder = Host.CreateEmptyApplicationBuilder(new() { ContentRootPath = AppContext.BaseDirectory });
            builder.Configuration.AddJsonFile("appsettings.json", optional: true).AddEnvironmentVariables();
            builder.Logging.AddConfiguration(builder.Configuration.GetSection("Logging"));
            ReadSettings(builder, embedding);
            builder.Services.AddCleanStop();
            add(builder);
            using var host = builder.Build();
            return await run(host);
        });

    private static void ReadSettings(IHostApplicationBuilder builder, Embedding? embedding)
    {
        embedding?.Apply(builder);
        RenamedSettings.Refuse(setting => builder.Configuration[setting]);
        foreach (var (setting, path) in PathSettings.Resolve(GivenPath.Here, setting => builder.Configuration[setting]))
            builder.Configuration[setting] = path;
        MeshProxy.Install(PartAddresses.Read(builder.Configuration));
    }

    private Task<int> RunAsync(string[] args, Embedding? embedding, ServiceOutput output, CancellationToken stop) => GuardAsync(output, async () =>
    {
        var builder = WebApplication.CreateBuilder([OwnFolder, .. args]);
        ReadSettings(builder, embedding);
        builder.Services.AddSingleton(output);
        builder.AddServiceDefaults(embedding);
        add(builder);
        await using var app = builder.Build();
        map(app);
        app.MapDefaultEndpoints();
        await app.StartAsync(CancellationToken.None);
        var background = app.Services.GetServices<IHostedService>().OfType<BackgroundService>().ToArray();
        var faults = background.Select(service => service.ExecuteTask?.Exception).OfType<Exception>();
        var hasFailed = false;
        try
        {
            await app.WaitForShutdownAsync(stop);
        }
        catch (Exception) when (faults.Any())
        {
            hasFailed = true;
        }
        // The host has logged why a background service ended, but LogLines leaves out the faults that are said here.
        var said = faults.SelectMany(fault => SettingFault.Lines(fault) ?? []).ToArray();
        return said.Length > 0 || (hasFailed && output.ExitCode == 0) ? Fail(output, said) : output.ExitCode;
    });

    private static async Task<int> GuardAsync(ServiceOutput output, Func<Task<int>> run)
    {
        try
        {
            return await run();
        }
        catch (Exception fault) when (SettingFault.Lines(fault) is { } lines)
        {
            return SettingFault.MayPass(fault) ? Fail(output, lines) : Refuse(output, fault);
        }
    }

    /// <summary>Without the prefix of <see cref="Refuse"/>: a host keeps such lines back until a service ends with the code of a wrong setting.</summary>
    private static int Fail(ServiceOutput output, IReadOnlyList<string> lines)
    {
        foreach (var line in lines)
            output.WriteError(PlainText.OfLines(line));
        return 1;
    }

    private static int Refuse(ServiceOutput output, Exception fault)
    {
        foreach (var line in SettingFault.Lines(fault)!)
            output.WriteError(SettingException.LinePrefix + PlainText.OfLines(line));
        return fault.GetBaseException() is NewerFormatException ? NewerFormatException.ExitCode : SettingException.ExitCode;
    }
}
