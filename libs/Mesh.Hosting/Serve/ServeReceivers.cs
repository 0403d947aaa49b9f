using Mesh.Contracts.Settings;
using Mesh.Hosting.Serve.Phones;
using Mesh.Hosting.Starting;
using Microsoft.Extensions.Configuration;

namespace Mesh.Hosting.Serve;

/// <summary>The receivers of notifications under <c>mesh serve</c>. A start without any does not load this class, or governance's assembly.</summary>
internal static class ServeReceivers
{
    /// <summary>Lets links name the address for other devices, and checks the settings now, because governance starts late.</summary>
    /// <exception cref="StartException">One is wrong.</exception>
    public static void Prepare(MeshSettings mesh, NetworkSettings? network, IConfiguration configuration, IServePrograms programs)
    {
        if (network is not null && string.IsNullOrEmpty(configuration[MeshSettings.PublicUrlKey.Replace("__", ":")]))
            mesh.Receivers[MeshSettings.PublicUrlKey] =
                new UriBuilder(network.Certificate is null ? Uri.UriSchemeHttp : Uri.UriSchemeHttps, network.Names[0], mesh.Port).Uri.AbsoluteUri;
        try
        {
            var settings = mesh.Receivers.ToDictionary(variable => variable.Key.Replace("__", ":"), string? (variable) => variable.Value);
            programs.CheckReceivers(new ConfigurationBuilder().AddInMemoryCollection(settings).Build());
        }
        catch (SettingException fault)
        {
            throw new StartException(fault.Message);
        }
    }
}
