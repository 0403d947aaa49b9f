using System.IO.Compression;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using ServiceDefaults;

namespace Router.Api.Tests.Http;

public sealed class RequestLimitsTests
{
    [Theory, InlineData("/v1/chat/completions"), InlineData("/v1/messages"), InlineData("/completion")]
    public async Task A_body_that_is_too_large_is_told_the_limit_and_its_setting(string path)
    {
        await using var router = await RouterHost.StartAsync(settings: "--Mesh:Router:MaxBodyBytes=2048");
        var body = Encoding.UTF8.GetBytes(new string(' ', 2049));
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest))
            gzip.Write(body);
        foreach (var how in (string[])["whole", "chunked", "gzip"])
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, path) { Headers = { TransferEncodingChunked = how == "chunked" } };
            request.Content = new ByteArrayContent(how == "gzip" ? packed.ToArray() : body) { Headers = { ContentType = new("application/json") } };
            if (how == "gzip")
                request.Content.Headers.ContentEncoding.Add(how);
            using var response = await router.Client.SendAsync(request);
            Assert.Equal(413, (int)response.StatusCode);
            Assert.Matches(@"2 KiB \(2048 bytes\).*Mesh__Router__MaxBodyBytes", await response.Content.ReadAsStringAsync());
        }
    }

    [Theory, InlineData("/v1/chat/completions", 4), InlineData("/api/chat", 16), InlineData("/v1/embeddings", 16)]
    public async Task By_default_documents_and_Ollama_s_histories_may_be_larger_than_other_bodies(string path, int mebibytes)
    {
        await using var router = await RouterHost.SharedAsync();
        router.Client.DefaultRequestHeaders.ExpectContinue = true;
        using var fitting = await router.PostAsync(path, new string(' ', mebibytes << 20));
        Assert.Equal(400, (int)fitting.StatusCode);
        using var larger = await router.PostAsync(path, new string(' ', (mebibytes << 20) + 1));
        Assert.Equal(413, (int)larger.StatusCode);
        Assert.Contains($"The limit is {mebibytes} MiB", await larger.Content.ReadAsStringAsync());
    }

    [Theory]
    [InlineData(9000, 0, 0, 414, "The limit is 8 KiB"), InlineData(0, 70, 1, 431, "The limit is 64."), InlineData(0, 1, 17_000, 431, "The limit is 16 KiB")]
    public async Task A_long_URL_and_too_many_or_too_large_headers_are_told_the_limit(int query, int headers, int length, int status, string limit)
    {
        await using var router = await RouterHost.SharedAsync();
        using var request = new HttpRequestMessage(HttpMethod.Get, $"/v1/models?{new string('a', query)}");
        for (var i = 0; i < headers; i++)
            request.Headers.Add($"x-{i}", new string('a', length));
        Assert.Contains(limit, (await RouterHost.ErrorAsync(await router.Client.SendAsync(request), status)).GetProperty("message").GetString());
    }

    [Fact]
    public async Task A_service_whose_bodies_the_framework_binds_names_the_limit_too()
    {
        var builder = WebApplication.CreateSlimBuilder(["--urls=http://127.0.0.1:0", "--Logging:LogLevel:Default=None"]);
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Limits.MaxRequestBodySize = 10);
        builder.Services.AddProblemDetails(BadRequests.NameBodyLimit);
        await using var app = builder.Build();
        app.UseStatusCodePages();
        app.MapPost("/", (Dictionary<string, int> body) => body.Count);
        await app.StartAsync();
        using var client = new HttpClient();
        using var response = await client.PostAsync(app.Urls.First(), new StringContent("""{"a":12345}""", Encoding.UTF8, "application/json"));
        Assert.Contains("The limit is 10 bytes.", await response.Content.ReadAsStringAsync());
    }

    [Theory, InlineData("RequestsPerMinute", true), InlineData("WrongKeysPerMinute", false)]
    public async Task One_request_too_many_is_told_the_limit_and_its_setting(string setting, bool isRightKey)
    {
        using var keys = new TemporaryKeys();
        await using var router = await RouterHost.StartAsync(settings: [$"--Mesh:ApiKeysFile={keys.File}", $"--Mesh:Router:{setting}=1"]);
        router.Client.DefaultRequestHeaders.Authorization = new("Bearer", isRightKey ? keys.Key : "wrong");
        (await router.Client.GetAsync("/v1/models")).Dispose();
        var error = await RouterHost.ErrorAsync(await router.Client.GetAsync("/v1/models"), 429);
        Assert.Matches($" 1 .*Mesh__Router__{setting}", error.GetProperty("message").GetString());
    }
}
