using Mesh.Testing.Sidecars;
using Microsoft.AspNetCore.Builder;
using ServiceDefaults;

namespace Router.Api.Tests;

/// <summary>What every router in the tests' process is built from. It has no sidecar, unless the settings name one.</summary>
internal static class RouterBuilder
{
    /// <summary>Nobody listens there. At Dapr's default ports, a developer's own sidecar may.</summary>
    private static readonly int NoSidecar = Ports.Free(1)[0];

    public static WebApplicationBuilder Create(string[] settings)
    {
        var builder = WebApplication.CreateBuilder([$"--DAPR_HTTP_PORT={NoSidecar}", $"--DAPR_GRPC_PORT={NoSidecar}", .. settings]);
        builder.Services.AddCleanStop();
        return builder;
    }
}
