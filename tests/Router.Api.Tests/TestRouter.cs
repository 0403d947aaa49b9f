using Mesh.Features.Apps;
using Mesh.Governance.Http;
using Mesh.Platform.Network;
using Mesh.Pools.Experts;
using Mesh.Store;
using Mesh.Testing;
using Mesh.Testing.Governance;
using Mesh.Testing.Sidecars;
using Mesh.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Router.Api.Tests.State;
using Router.Api.Tests.Workers;
using ServiceDefaults;

namespace Router.Api.Tests;

/// <summary>
/// How every router in the tests' process is built and reached. It has a database of its own, and no sidecar unless the settings name one.
/// Its clock stands until the test moves it, unless they name a database or have <see cref="RunningClock.Setting"/>.
/// </summary>
internal static class TestRouter
{
    private const string DateSetting = "Test:Date";

    /// <summary>The setting for routers that count together, or go on with another's files: for them, no day or minute ends.</summary>
    public static readonly string SameDate = $"--{DateSetting}={DateTimeOffset.UtcNow:O}";

    /// <summary>Nobody listens there. At Dapr's default ports, a developer's own sidecar may.</summary>
    private static readonly int NoSidecar = Ports.Free(1)[0];

    /// <param name="first">Adds the workers, and whatever the router takes in place of a default of its own.</param>
    /// <param name="last">Replaces the router's services.</param>
    public static WebApplication Build(string[] settings, Action<WebApplicationBuilder> first, Action<WebApplicationBuilder>? last = null)
    {
        var builder = WebApplication.CreateBuilder(
            [$"--DAPR_HTTP_PORT={NoSidecar}", $"--DAPR_GRPC_PORT={NoSidecar}", "--urls=http://127.0.0.1:0", .. settings]);
        var services = builder.Services.AddSingleton<MemoryTransport>().AddSingleton<LocalAccounts, TestAccounts>();
        services.AddSingleton<IConnectionListenerFactory>(provider => provider.GetRequiredService<MemoryTransport>()).AddCleanStop();
        services.AddSingleton<ISpecStore>(new MemoryStore()).AddSingleton<IFormerStore, MemoryState>();
        if (!SharedDatabase.IsSet(builder.Configuration))
            services.AddSingleton<Database>(_ => builder.Configuration["Mesh:Data"] is { Length: > 0 } data ? new TestStore(data) : new TestStore());
        services.AddSingleton(ClockOf(builder.Configuration)).AddSingleton<IStartupFilter, RouterSignals>();
        services.AddSingleton<TestDomains>().AddSingleton<ReadOnlyDomains>(provider => provider.GetRequiredService<TestDomains>());
        first(builder);
        builder.AddExperts();
        builder.AddRouterApi();
        services.AddSingleton<IMeshNode>(new FakeNode());
        last?.Invoke(builder);
        builder.Logging.ClearProviders();
        var app = builder.Build();
        app.MapRouterApi();
        return app;
    }

    /// <inheritdoc cref="Build"/>
    public static async Task<WebApplication> StartAsync(
        string[] settings, Action<WebApplicationBuilder> first, Action<WebApplicationBuilder>? last = null)
    {
        var app = Build(settings, first, last);
        await app.StartAsync();
        return app;
    }

    /// <summary>It asks in memory, so its base address serves no other client. <see cref="OpenPort"/> gives one that does.</summary>
    public static HttpClient CreateClient(this WebApplication router) => new(router.Services.GetRequiredService<MemoryTransport>().CreateHandler())
    {
        BaseAddress = new(router.Urls.First()),
        Timeout = TimeSpan.FromMinutes(3),
    };

    extension(WebApplication router)
    {
        public TestClock Clock => (TestClock)router.Services.GetRequiredService<TimeProvider>();
    }

    public static Uri OpenPort(this WebApplication router)
    {
        router.Services.GetRequiredService<MemoryTransport>().OpenPort();
        return new(router.Urls.First());
    }

    private static TimeProvider ClockOf(IConfiguration settings)
    {
        var date = settings.GetValue<DateTimeOffset?>(DateSetting)?.ToUniversalTime();
        return settings.GetValue<bool>(RunningClock.SettingName) || SharedDatabase.IsSet(settings)
            ? new RunningClock { At = date }
            : new TestClock(date ?? DateTimeOffset.UtcNow) { ShortPause = TimeSpan.FromSeconds(5), Tick = TimeSpan.FromMicroseconds(20) };
    }
}
