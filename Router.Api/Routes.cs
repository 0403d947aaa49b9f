using Mesh.Governance.Http.Hosting;
using Microsoft.AspNetCore.Authorization;
using Router.Api.Admin;
using Router.Api.Console;
using Router.Api.Features.Audits;
using Router.Api.Features.Chats;
using Router.Api.Features.Extraction;
using Router.Api.Features.Governance;
using Router.Api.Features.Labels;
using Router.Api.Features.Learning;
using Router.Api.Features.Memory;
using Router.Api.Features.Owner;
using Router.Api.Features.Requests;
using Router.Api.Features.SignIn;
using Router.Api.Features.Tools;
using Router.Api.Features.Usage;
using Router.Api.Features.Users;
using Router.Api.Fleets;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;
using Router.Api.Protocols.Anthropic;
using Router.Api.Protocols.Grpc;
using Router.Api.Protocols.LlamaServer;
using Router.Api.Protocols.Ollama;
using Router.Api.Protocols.OpenAI;
using Router.Api.Protocols.OpenAI.Batches;
using Router.Api.Protocols.OpenAI.Chat;
using Router.Api.Protocols.OpenAI.Completions;
using Router.Api.Protocols.OpenAI.Documents;
using Router.Api.Protocols.OpenAI.Embeddings;
using Router.Api.Protocols.OpenAI.Responses;
using ServiceDefaults;
using static Router.Api.Http.Security.RouteTraits;

namespace Router.Api;

/// <summary>All routes, by who may call them and where. A route can ask for more than its group, such as the role admin.</summary>
internal static class Routes
{
    /// <summary>A collector often runs under an account of its own.</summary>
    public static readonly DefaultPolicies OfDefaults = new(
        health => health.For(Access.Anybody, Doors), metrics => metrics.For(Access.Guests, Unlimited));

    public static void MapRoutes(this IEndpointRouteBuilder app)
    {
        var page = Group(Access.Anybody, Doors);
        page.MapConsole();
        page.MapSignIn();

        var asking = Group(Access.Guests, Doors);
        asking.MapChat();
        asking.MapDetachedChats();
        asking.MapCompletions();
        asking.MapResponses();
        asking.MapMessages();
        asking.MapModels();
        asking.MapEmbeddings();
        asking.MapRerank();
        asking.MapTokens();
        asking.MapLlamaServer();
        asking.MapOllama();
        asking.MapSuggestions();
        asking.MapSelect();
        asking.MapAggregate();
        asking.MapExtraction();
        Group(Access.Guests, Doors | Unlimited).MapMeshDocument();
        var known = Group(Access.Guests, Doors | OnlyAtHome);
        known.MapMe();
        known.MapInvitations();
        known.MapLabels();
        var models = Group(Access.Guests, Doors | MachineCommand);
        models.MapStatus();
        models.MapExperts();
        Group(Access.Guests).MapHalts();
        Group(Access.Guests, NotOnNetwork).MapGrpc();

        var data = Group(Access.Users, Doors | OnlyAtHome);
        data.MapFeedback();
        data.MapLearning();
        data.MapLabs();
        data.MapMemories();
        data.MapFiles();
        data.MapBatches();
        data.MapVectorStores();
        data.MapStoreFiles();
        // Syncing has a limit of its own.
        Group(Access.Users, Doors | OnlyAtHome | Unlimited).MapChats();
        var records = Group(Access.Users, Doors | MachineCommand);
        records.MapRequests();
        records.MapRunningRequests();
        AloneEndpoint.Map(records);
        WhyEndpoint.Map(records);
        var own = Group(Access.Users, Doors);
        own.MapUsage();
        own.MapTools();

        var mesh = Group(Access.Users);
        mesh.MapMachines();
        mesh.MapSearch();
        MapEndpoint.Map(mesh);
        MeshDemand.Map(mesh);
        mesh.MapAudits();
        mesh.MapObservations();
        mesh.MapUsers();
        mesh.MapForwarding();
        mesh.MapOwner();
        Group(Access.SignIn).MapOwnerSessions();
        Group(Access.OwnerSession).MapOwnerKeys();

        Group(Access.Nodes, NotOnNetwork).MapChecks();
        MachineNeeds.Map(Group(Access.Gateways, NotOnNetwork));
        var node = app.MapGroup("").WithMetadata(NotOnNetwork | Unlimited);
        ((IEndpointConventionBuilder)node).Finally(SetNodePolicy);
        node.MapMeshNode();

        RouteGroupBuilder Group(Access access, RouteTraits traits = None) => app.MapGroup("").For(access, traits);
    }

    /// <summary>Every service has these routes. Those that check signatures allow anonymous callers, and the others are the sidecar's.</summary>
    private static void SetNodePolicy(EndpointBuilder endpoint)
    {
        var isSigned = endpoint.Metadata.OfType<IAllowAnonymous>().ToList() is [var anonymous] && endpoint.Metadata.Remove(anonymous);
        // It tells why somebody halted the mesh.
        var tellsHalts = endpoint is RouteEndpointBuilder { RoutePattern.RawText: "/chorus/halt" }
            && endpoint.Metadata.OfType<HttpMethodMetadata>().Any(methods => methods.HttpMethods.Contains(HttpMethods.Get));
        endpoint.Metadata.Add(new AccessAttribute(tellsHalts ? Access.Guests : isSigned ? Access.Nodes : Access.Sidecar));
    }
}
