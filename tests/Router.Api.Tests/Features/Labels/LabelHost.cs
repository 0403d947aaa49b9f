using System.Net;
using System.Text.Json;
using Mesh.Features.Apps;
using Mesh.Features.Labels;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Router.Api.Tests.Features.Labels;

/// <summary>A router with a data folder of its own, and governance's answers to a use of an override.</summary>
internal sealed class LabelHost : HttpMessageHandler
{
    private readonly ScriptedLoop _loop = new();
    private readonly HashSet<string> _used = [];

    public TemporaryFolder Data { get; } = new();

    /// <summary>Ids of overrides, with the value that each is of.</summary>
    public Dictionary<string, string> Overrides { get; } = [];

    public string Answer
    {
        set => _loop.Answer = value;
    }

    public Task<RouterHost> StartAsync() =>
        RouterHost.StartAsync(_loop, builder => builder.Services.AddSingleton(new MeshApps(new HttpMessageInvoker(this, disposeHandler: false))), $"--Mesh:Data={Data.Path}");

    public static AnswerLabels LabelsOf(RouterHost router) => router.Services.GetRequiredService<AnswerLabels>();

    public static string? LabelOf(HttpResponseMessage response) => Header(response, "x-mesh-label");

    public static string? Header(HttpResponseMessage response, string name) => response.Headers.TryGetValues(name, out var values) ? values.Single() : null;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        // A governed router also asks for its audit seeds.
        if (request.Method == HttpMethod.Get && request.RequestUri!.AbsolutePath == "/governance/audits")
            return new(HttpStatusCode.OK) { Content = JsonContent.Create(new { }) };
        Assert.Equal("http://governance/labels/overrides/use", request.RequestUri!.ToString());
        var use = await request.Content!.ReadFromJsonAsync<JsonElement>(cancellationToken);
        var (id, hash) = (use.GetProperty("id").GetString()!, use.GetProperty("hash").GetString());
        Assert.Equal(64, use.GetProperty("answer").GetString()!.Length);
        return Overrides.GetValueOrDefault(id) != hash ? Refuse("There is no such override of this value.")
            : !_used.Add(id) ? Refuse("This override was used.")
            : new(HttpStatusCode.OK) { Content = JsonContent.Create(new { id, member = "ada", hash, reason = "I read it.", created = 1, used = true }) };
    }

    protected override void Dispose(bool disposing)
    {
        Data.Dispose();
        base.Dispose(disposing);
    }

    private static HttpResponseMessage Refuse(string detail) => new(HttpStatusCode.Conflict) { Content = JsonContent.Create(new { detail, code = "conflict" }) };
}
