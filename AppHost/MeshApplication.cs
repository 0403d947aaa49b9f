using AppHost.Restarting;
using AppHost.Starting;
using AppHost.Stopping;
using AppHost.Terminal;
using Aspire.Hosting.Lifecycle;
using Mesh.Hosting.Starting;
using Mesh.Hosting.Stopping;
using Mesh.Hosting.Terminal;
using Mesh.Platform.Paths;
using Mesh.Platform.Processes;
using Mesh.Platform.Status;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AppHost;

/// <summary>What AppHost adds to Aspire: a guarded start, restarts, an orderly end, and what a person reads in the terminal.</summary>
internal static class MeshApplication
{
    // Plain HTTP on loopback needs no certificate, and no start asks a package feed for a newer Aspire; arguments have the last word.
    private static readonly string[] Defaults = ["--environment=Development", "--ASPIRE_ALLOW_UNSECURED_TRANSPORT=true", "--ASPIRE_VERSION_CHECK_DISABLED=true"];

    // The folder where the command is typed may hold an appsettings.json of something else.
    private static readonly string OwnFolder = $"--contentRoot={AppContext.BaseDirectory}";

    // The build noted where packages lie on its machine.
    private static readonly string[] Installed = Installation.Folder is not { } folder ? []
        : [$"--DcpPublisher:CliPath={Path.Combine(folder, "dcp", Executable("dcp"))}",
            $"--DcpPublisher:DashboardPath={Path.Combine(folder, "dashboard", Executable("Aspire.Dashboard"))}"];

    // How long a failed start waits for a signal that would explain it.
    private static readonly TimeSpan SignalGrace = TimeSpan.FromSeconds(2);

    public static IDistributedApplicationBuilder CreateBuilder(string[] args)
    {
        var settings = Arguments.Read(args);
        // The services and the sidecar are started as "dotnet", which need not be in PATH where the tool is installed.
        if (Installation.Folder is not null && Path.GetDirectoryName(ChildRun.Dotnet) is { Length: > 0 } runtime)
            Environment.SetEnvironmentVariable("PATH", $"{runtime}{Path.PathSeparator}{Environment.GetEnvironmentVariable("PATH")}".TrimEnd(Path.PathSeparator));
        DirectLoopback.Apply();
        OrphanGuard.Start();
        var builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions
        {
            Args = [.. Defaults, OwnFolder, .. Installed, .. settings],
            AssemblyName = typeof(MeshApplication).Assembly.GetName().Name,
        });
        // The end of AppHost is the end of everything it started.
        builder.Configuration["DcpPublisher:WaitForResourceCleanup"] = "true";
        // The orchestrator runs docker or podman every 5 s, which takes 1 % of a core. The mesh starts no container, so it names one that is absent.
        builder.Configuration["DcpPublisher:ContainerRuntime"] ??= Array.Find(["docker", "podman"], runtime => !IsInstalled(runtime));
        builder.Services.AddLogging(logging => logging
            .AddSimpleConsole(console => console.SingleLine = true)
            .AddFilter("Microsoft", LogLevel.Warning).AddFilter("Microsoft.AspNetCore.DataProtection", LogLevel.Error)
            // A start that fails throws, too; one that is interrupted is no failure.
            .AddFilter("Microsoft.Extensions.Hosting.Internal.Host", LogLevel.None)
            .AddFilter("Aspire.Hosting", LogLevel.Warning)
            // A terminal's Ctrl-C reaches the dashboard too, also while it starts.
            .AddFilter("Aspire.Hosting.Dashboard", level => level >= LogLevel.Warning && !StopRequests.HasCome));
        return builder;
    }

    /// <summary>Once every resource is added.</summary>
    /// <exception cref="StartException">A port is taken, or Mesh__Verbose is wrong.</exception>
    public static DistributedApplication BuildMesh(this IDistributedApplicationBuilder builder, MeshSettings mesh)
    {
        if (builder.ExecutionContext.IsPublishMode)
            return builder.Build();
        Ports.MustBeFree(builder);
        builder.AddTerminal();
        RouterAddress.Write(mesh.Data, $"http://127.0.0.1:{mesh.Port}");
        SidecarTokens.Make(builder);
        foreach (var resource in builder.Resources.OfType<IResourceWithEnvironment>())
        {
            var (name, value) = ProcessTags.Of(resource.Name, mesh.Data);
            builder.CreateResourceBuilder(resource).WithEnvironment(name, value);
        }
        builder.Services.AddEventingSubscriber<StartOrder>();
        builder.Services.AddSingleton<WrongSettings>().AddHostedService<OrderlyEnd>();
        // Aspire's own starts return when the resources run: what watches them begins before.
        foreach (var watcher in new[] { typeof(Restarts), typeof(ResourceLines), typeof(Progress) })
            builder.Services.AddSingleton(watcher).Insert(0, ServiceDescriptor.Singleton(typeof(IHostedService), services => services.GetRequiredService(watcher)));
#pragma warning disable ASPIRECERTIFICATES001
        // On Windows the orchestrator finds certificates in the user's store alone, and on macOS it wants one that can be exported: there Aspire's own way stays.
        if (OperatingSystem.IsLinux())
            builder.Services.AddSingleton<IDeveloperCertificateService>(new OrchestratorCertificate(OrchestratorCertificate.UserFile));
#pragma warning restore ASPIRECERTIFICATES001
        return builder.Build();
    }

    /// <summary>Until a signal comes.</summary>
    /// <exception cref="DistributedApplicationException">A service said that its settings are wrong.</exception>
    public static async Task RunMeshAsync(this DistributedApplication app)
    {
        // A publisher starts nothing, and ends by itself.
        if (app.Services.GetRequiredService<DistributedApplicationExecutionContext>().IsPublishMode)
        {
            await app.RunAsync();
            return;
        }
        var wrong = app.Services.GetRequiredService<WrongSettings>();
        var (screen, life) = (app.Services.GetRequiredService<Screen>(), app.Services.GetRequiredService<IHostApplicationLifetime>());
        using var requests = new StopRequests(app.Services.GetRequiredService<DataFolder>().Path, life.StopApplication, screen, TimeProvider.System);
        var stopping = life.ApplicationStopping;
        var isUp = false;
        try
        {
            await StartOrCancelAsync(app, stopping);
            isUp = true;
            await Task.Delay(Timeout.Infinite, stopping);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // Of a start that was interrupted Aspire knows neither what runs nor how to stop it: it waits for half a minute. What has begun ends with AppHost, by the guard.
            if (!isUp)
            {
                wrong.Throw();
                screen.OnInterrupted();
                return;
            }
            await app.StopAsync(CancellationToken.None);
        }
        await app.DisposeAsync();
        screen.OnStopped();
        wrong.Throw();
    }

    private static void AddTerminal(this IDistributedApplicationBuilder builder)
    {
        builder.Services.AddSingleton(Verbosity.Read(builder.Configuration)).AddSingleton<Screen>()
            .AddSingleton(services => new MeshNews(services.GetRequiredService<Screen>().Write, Screen.IsTerminal, services.GetRequiredService<TimeProvider>()));
        foreach (var service in builder.Resources.OfType<ProjectResource>().Select(builder.CreateResourceBuilder))
        {
            service.WithEnvironment(StatusLine.Variable, "true");
            foreach (var (name, level) in Verbosity.LogLevels(builder.Configuration))
                service.WithEnvironment(name, level);
        }
    }

    private static bool IsInstalled(string program) => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
        .Any(folder => File.Exists(Path.Combine(folder, Executable(program))));

    private static string Executable(string program) => OperatingSystem.IsWindows() ? program + ".exe" : program;

    /// <summary>Ctrl-C also ends the programs that Aspire runs at its start. They can fail before the signal is handled here.</summary>
    private static async Task StartOrCancelAsync(DistributedApplication app, CancellationToken stopping)
    {
        try
        {
            await app.StartAsync(CancellationToken.None).WaitAsync(stopping);
        }
        catch (DistributedApplicationException)
        {
            await Task.Delay(SignalGrace, app.Services.GetRequiredService<TimeProvider>(), stopping);
            throw;
        }
    }
}
