using Mesh.Accounts.Keys;
using Mesh.Accounts.Limits;
using Mesh.Contracts.Requests;
using Mesh.Features.Audits;
using Mesh.Features.Batches;
using Mesh.Features.Documents;
using Mesh.Features.Embeddings;
using Mesh.Features.Images;
using Mesh.Features.Learning;
using Mesh.Features.Requests;
using Mesh.Features.Status;
using Mesh.Features.Tools.Servers;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Doors;
using Mesh.Governance.Http.Hosting;
using Mesh.Platform.Keys;
using Mesh.Platform.Network;
using Mesh.Platform.Status;
using Mesh.Store;
using Mesh.Store.Settings;
using Mesh.Workers;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Router.Api.Admin;
using Router.Api.Detached;
using Router.Api.Features.Chats;
using Router.Api.Features.Governance;
using Router.Api.Features.Labels;
using Router.Api.Features.Memory;
using Router.Api.Features.Requests;
using Router.Api.Features.SignIn;
using Router.Api.Features.Tools;
using Router.Api.Features.Usage;
using Router.Api.Features.Users;
using Router.Api.Fleets;
using Router.Api.Http;
using Router.Api.Http.Errors;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;
using Router.Api.Http.Sending;
using Router.Api.Local;
using Router.Api.Protocols.Grpc;
using Router.Api.Protocols.Ollama;
using Router.Api.Protocols.OpenAI.Batches;
using Router.Api.Protocols.OpenAI.Responses;
using Router.Api.Protocols.Reading;
using Router.Api.Protocols.Writing;

namespace Router.Api;

/// <summary>The router's own parts: everything but the experts.</summary>
public static class RouterApi
{
    public static void AddRouterApi(this WebApplicationBuilder builder)
    {
        builder.AddListening();
        var services = builder.Services;
        services.TryAddSingleton(TimeProvider.System);
        services.AddOptions<RouterOptions>().BindConfiguration(RouterOptions.Section).ValidateOnStart();
        services.AddSingleton<IValidateOptions<RouterOptions>, ValidateRouterOptions>();
        builder.AddStore();
        services.AddPools();
        services.TryAddSingleton<MeshVia>();
        builder.AddGovernance();
        services.AddSingleton<ApiKeys>().AddSingleton<WrongKeys>().AddSingleton<DoorUsage>().AddSingleton<OwnerSessions>();
        services.TryAddSingleton<LocalAccounts>();
        AccessRules.AddTo(services.AddSingleton(Routes.OfDefaults));
        builder.AddSignIn();
        Origins.AddTo(services);
        services.AddSingleton<RateLimits>().AddSingleton(new BodyBudget { CallerOf = context => Caller.Of(context).Id });
        // Zstandard reports some wrong bodies as an IOException, like a broken connection.
        services.AddRequestDecompression(options => options.DecompressionProviders.Remove("zstd"));
        services.AddMeshDocument();
        services.AddOptions<HostOptions>().Configure<IOptions<RouterOptions>>((host, router) => host.ShutdownTimeout = router.Value.ShutdownGrace + TimeSpan.FromSeconds(3));
        services.AddLearning();
        services.AddLabs();
        services.AddFieldprint();
        // A user's data is deleted in this order, because an answer that still runs would store a response.
        services.AddSingleton<DetachedResponses>().AddDetachedAnswers();
        services.AddStoredResponses();
        services.AddRequests();
        services.AddObservations();
        services.AddLabels();
        services.AddMemories();
        services.AddDocuments();
        services.AddChats();
        services.AddUsage();
        services.AddUsers();
        services.AddTools();
        builder.AddToolServers();
        services.AddSingleton<ImageFetcher>().AddSingleton<ImageConverter>().AddSingleton<IImageLoader, ImageLoader>();
        services.AddAttachments();
        services.AddPipeline();
        services.AddSingleton<AnswerBuffers>().AddSingleton<RouterClock>().AddSingleton<ModelCalls>().AddSingleton<Responder>();
        services.AddSingleton<ResponseAnswers>().AddSingleton<ILineRoutes, LineRoutes>().AddBatches();
        services.AddAdmin();
        builder.AddFleets();
        var isShared = FleetOptions.IsReplica(builder.Configuration);
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<LateModels>(provider, isShared));
        services.AddOllama();
        services.AddGrpc(grpc => grpc.IgnoreUnknownServices = true);
        services.AddSingleton<ModelNames>();
        services.AddSingleton<AgentTaskClient>();
        if (StatusLine.IsWanted)
            services.AddHostedService<StatusReporter>();
    }

    public static void MapRouterApi(this WebApplication app)
    {
        // They start counting now. The meter makes the pools, so a gate file that cannot be used ends the start, not the first request.
        _ = (app.Services.GetRequiredService<RouterClock>(), app.Services.GetRequiredService<RouterMeter>(), app.Services.GetRequiredService<AnswerBuffers>());
        app.UseProtocolCheck();
        app.UseDraining();
        app.UseMiddleware<RequestStart>();
        app.UseWaking();
        app.UseMiddleware<RequestWatch>();
        app.UseMiddleware<ErrorHandling>();
        app.UseRouting();
        app.UseRequestDecompression();
        app.UseCors();   // answers preflights, which carry no key
        app.Use(RequestLimits.CheckAsync);
        app.UseMiddleware(app.Services.GetService<IOwnMachine>() is null ? typeof(DoorRequests) : typeof(LocalRequests));
        app.UseAuthentication();
        app.UseAuthorization();
        app.UseMiddleware<UserLimits>();
        app.Use(app.Services.GetRequiredService<LateModels>().InvokeAsync);   // here, so that strangers cause no reads of the store
        app.MapRoutes();
    }
}
