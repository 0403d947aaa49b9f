using Google.Protobuf.Reflection;
using Mesh.Testing.Released;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Protocols.Grpc;

namespace Router.Api.Tests.Released;

public sealed class ReleasedRouterTests : IAsyncLifetime
{
    private RouterHost _router = null!;

    public async Task InitializeAsync() => _router = await RouterHost.StartAsync();

    public async Task DisposeAsync() => await _router.DisposeAsync();

    [Fact]
    public async Task The_served_document_keeps_the_released_API() => ApiSurface.AssertKept("openapi-router.json", await _router.Client.GetStringAsync("/openapi/v1.json"));

    /// <summary>The document leaves some out: those of llama-server, the console, health and metrics.</summary>
    [Fact]
    public void Released_routes_are_still_mapped() => Baseline.AssertKept("routes-router.txt",
        from endpoint in _router.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
        let path = $"/{endpoint.RoutePattern.RawText?.Trim('/')}"
        where !path.Contains("unimplemented", StringComparison.Ordinal)
        from method in endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? ["ANY"]
        where ManualSurface.ShowsRoute(method, path)
        select $"{path} {method}");

    [Fact]
    public void Released_gRPC_methods_and_fields_keep_their_numbers_and_types()
    {
        var file = MeshLlmReflection.Descriptor;
        var methods = file.Services.SelectMany(service => service.Methods)
            .Select(m => $"{m.FullName} = {(m.IsClientStreaming ? "stream " : "")}{m.InputType.Name} to {(m.IsServerStreaming ? "stream " : "")}{m.OutputType.Name}");
        Baseline.AssertKept("grpc-router.txt", [.. methods, .. file.MessageTypes.SelectMany(Fields), .. file.EnumTypes.SelectMany(Values)]);

        static IEnumerable<string> Fields(MessageDescriptor message) => message.Fields.InFieldNumberOrder()
            .Select(f => $"{f.FullName} = {f.FieldNumber}, {(f.IsRepeated ? "repeated " : "")}{(f.FieldType == FieldType.Message ? f.MessageType.Name : $"{f.FieldType}")}")
            .Concat(message.NestedTypes.SelectMany(Fields)).Concat(message.EnumTypes.SelectMany(Values));

        static IEnumerable<string> Values(EnumDescriptor type) => type.Values.Select(value => $"{value.FullName} = {value.Number}");
    }

    [Fact]
    public void Released_metrics_keep_their_name_kind_and_unit() => Baseline.AssertShownKept("metrics-router-worker.txt",
        MetricSurface.Read(
            _router.Services, "Router.Api", "Mesh.Features", "Mesh.Workers", "Expert.Worker", "Mesh.Ensemble", "Mesh.Inference", "Mesh.Governance.Http"));
}
