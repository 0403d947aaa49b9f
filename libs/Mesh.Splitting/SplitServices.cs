using Mesh.Inference.Gpus;
using Mesh.Platform.Paths;
using Mesh.Runner.Experts;
using Mesh.Splitting.StageFiles;
using Mesh.Splitting.StageHosting;
using Mesh.Splitting.Stages;

namespace Mesh.Splitting;

/// <summary>Every worker and own machine hosts stages. Only a worker drives them.</summary>
public static class SplitServices
{
    /// <summary>Without a writable data folder, files go to the user's cache. The temporary folder will not do: in a container it is memory.</summary>
    public static void AddStages(this WebApplicationBuilder builder, Func<IServiceProvider, StageRunner> runner)
    {
        string[] data = builder.Configuration[PathSettings.Data] is { Length: > 0 } given ? [Path.GetFullPath(given, builder.Environment.ContentRootPath)] : [];
        builder.Services.AddSingleton(services => new StageStore(
            [.. data.Append(Path.GetDirectoryName(services.GetRequiredService<GpuSettings>().CacheFolder)!).Select(folder => Path.Combine(folder, "stages"))],
            services.GetRequiredService<TimeProvider>()));
        builder.Services.AddSingleton(runner).AddHostedService(services => services.GetRequiredService<StageRunner>());
    }

    /// <summary>It needs <see cref="AddStages"/>, and the tunnels of a gateway.</summary>
    public static void AddSplitter(this WebApplicationBuilder builder)
    {
        builder.Services.AddSingleton<StageHosts>().AddSingleton<IStageHosts>(services => services.GetRequiredService<StageHosts>())
            .AddHostedService(services => services.GetRequiredService<StageHosts>());
        builder.Services.AddSingleton<ISplitter, Splitter>();
    }
}
