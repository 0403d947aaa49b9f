using System.IO.Compression;
using System.Text;
using Mesh.Contracts.Requests;

namespace Router.Api.Tests.Doors;

[Trait("Suite", "CI")]
public sealed class DoorMiddlewareTests : IAsyncLifetime
{
    private const string Stopping = "The router is shutting down. Please try again in a moment.";
    private const string Streamed = """{"model":"beta","messages":[{"role":"user","content":"Hi"}]}""";
    private static readonly string Whole = Streamed.Insert(1, "\"stream\":false,");

    private readonly CabledDoor _door = new();
    private RouterHost _home = null!, _local = null!;

    [Fact]
    public async Task A_code_counts_before_a_sentence_and_stays_out_of_the_clients_stream()
    {
        _home.Loop.Before = (token, _) => token == 3 ? throw new ApiException(ErrorKind.Unavailable, Stopping, code: "other") : Task.CompletedTask;
        Assert.EndsWith($"}}\n{{\"error\":\"{Stopping}\"}}\n", await _door.AskAsync("/api/chat", Streamed));
        Assert.Equal("other", await CodeAsync(Whole));
        Assert.Equal("model_not_found", await CodeAsync(Whole.Replace("beta", "none")));
        await _home.Node.HaltAsync("halt", default);
        Assert.Equal("mesh_halted", await CodeAsync(Whole));
        Assert.Equal(0, _door.LocalRequests);

        async Task<string> CodeAsync(string body) =>
            (await _door.Client.PostAsync("/api/chat", CabledDoor.Json(body))).Headers.GetValues("x-mesh-error").Single();
    }

    [Fact]
    public async Task Alone_the_router_gets_the_clients_connection_after_the_doors_checks_and_without_credentials()
    {
        _door.Cable.Fail(Outage.Off);
        var seen = "";
        _door.BeforeRouter = context => seen = $"{context.Connection.LocalPort} {string.Join(' ', context.Request.Headers.Keys.Order())}";
        foreach (var name in "x-mesh-session x-mesh-door x-mesh-journal Authorization Cookie dapr-api-token x-mesh-caller".Split(' '))
            _door.Client.DefaultRequestHeaders.TryAddWithoutValidation(name, "1");
        using var response = await _door.Client.GetAsync("/v1/models");
        Assert.Equal(["true"], response.EnsureSuccessStatusCode().Headers.GetValues("x-mesh-alone"));
        Assert.Equal($"{_door.Client.BaseAddress!.Port} Host x-mesh-session", seen);
        _door.Client.DefaultRequestHeaders.Add("Origin", "https://other.example");
        Assert.Equal("foreign_origin", await DoorAccessTests.CodeAsync(_door.Client.GetAsync("/v1/models")));
        Assert.Equal(1, _door.LocalRequests);
    }

    [Fact]
    public async Task Alone_each_route_has_its_limit_on_a_body()
    {
        _door.Cable.Fail(Outage.Off);
        var large = Whole + new string(' ', 5 << 20);
        foreach (var isChunked in (bool[])[false, true])
        {
            _door.Client.DefaultRequestHeaders.TransferEncodingChunked = isChunked;
            Assert.Contains("body_too_large", await _door.AskAsync("/v1/completions", large));
            Assert.Contains("Hello", await _door.AskAsync("/api/chat", large));
        }
    }

    [Fact]
    public async Task The_homes_lists_get_the_models_that_are_only_here()
    {
        _door.OnlyHere = "alpha";
        foreach (var path in (string[])["/v1/models", "/models", "/mesh/experts"])
            Assert.Matches("^(?!.*gamma).*delta.*alpha", await _door.Client.GetStringAsync(path));
    }

    [Fact]
    public async Task A_compressed_body_reaches_the_home()
    {
        using var packed = new MemoryStream();
        await using (var gzip = new GZipStream(packed, CompressionLevel.Fastest))
            await gzip.WriteAsync(Encoding.UTF8.GetBytes(Whole));
        using var content = new ByteArrayContent(packed.ToArray()) { Headers = { ContentEncoding = { "gzip" } } };
        (await _door.Client.PostAsync("/api/chat", content)).EnsureSuccessStatusCode();
        Assert.Equal(0, _door.LocalRequests);
    }

    public async Task InitializeAsync()
    {
        _home = await RouterHost.StartAsync(new ScriptedWorkers("beta", "delta"));
        _local = await RouterHost.StartAsync(new ScriptedLoop(), _door.AddTo);
        await _door.StartAsync(_home.Address, _home.Node);
    }

    public async Task DisposeAsync()
    {
        await _door.DisposeAsync();
        await _home.DisposeAsync();
        await _local.DisposeAsync();
    }
}
