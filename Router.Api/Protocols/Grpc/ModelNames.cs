using Mesh.Platform.Catalog;
using Mesh.Pools.Experts;
using Mesh.Store.Settings;
using Microsoft.Extensions.Options;

namespace Router.Api.Protocols.Grpc;

/// <summary>Files by the name a caller gives: one in a folder of <c>Mesh:Models</c>, else as it stands. Whether a worker may load it is the worker's say.</summary>
internal sealed class ModelNames(IOptions<RegistryOptions> options, IHostEnvironment environment, ExpertDirectory experts)
{
    public const int MaxCharacters = 4096;

    /// <exception cref="CatalogException">It is an address, but of neither a model of the hub nor a server.</exception>
    public string PathOf(string name)
    {
        if (ServerAddress.Is(name))
            return ServerAddress.FaultOf(name, isAtRunTime: true) is { } fault ? throw new CatalogException(fault) : ServerAddress.Parse(name).ToString();
        if (name != Path.GetFileName(name))
            return HubAddress.ToName(name, Environment.GetEnvironmentVariable(HubAddress.EndpointVariable));
        // This router cannot look into the workers' folders.
        if (ModelName.IsOfWorkers(options.Value.Models))
            return experts.Now.All.Select(row => row.Spec.ModelPath)
                .FirstOrDefault(path => Path.GetFileName(path) is var file && (file == name || file == name + ".gguf")) ?? name;
        foreach (var place in options.Value.Models.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            var full = Path.GetFullPath(place, environment.ContentRootPath);
            var folder = Directory.Exists(full) ? full : Path.GetDirectoryName(full)!;
            foreach (var file in (ReadOnlySpan<string>)[name, name + ".gguf"])
                if (Path.Combine(folder, file) is var path && File.Exists(path))
                    return path;
        }
        return name;
    }
}
