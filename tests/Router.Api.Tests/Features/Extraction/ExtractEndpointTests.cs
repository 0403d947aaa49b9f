using System.Text.Json;
using Mesh.Contracts.Documents;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Http.Json;

namespace Router.Api.Tests.Features.Extraction;

public sealed class ExtractEndpointTests
{
    private static Task<HttpResponseMessage> PostAsync(RouterHost router, string name, byte[] bytes, string type = "application/octet-stream") =>
        router.Client.PostAsync($"/mesh/documents/extract?name={name}", new ByteArrayContent(bytes) { Headers = { ContentType = new(type) } });

    private static async Task<(string? Text, int Pages, string? Warning)> ExtractAsync(string name, byte[] bytes)
    {
        using var response = await PostAsync(await RouterHost.SharedAsync(), name, bytes);
        var body = JsonElement.Parse(await response.Content.ReadAsStringAsync());
        Assert.True(response.IsSuccessStatusCode, body.ToString());
        return (body.GetProperty("text").GetString(), body.GetProperty("pages").GetInt32(), body.GetProperty("warning").GetString());
    }

    [Fact]
    public async Task Text_comes_back_with_the_pages_that_its_form_feeds_end()
    {
        Assert.Equal(("Grüße\n", 0, null), await ExtractAsync("a.txt", [.. "Grüße\r\n"u8]));
        Assert.Equal(("one\f\fthree\f", 3, null), await ExtractAsync("a.txt", [.. "one\f\fthree\f"u8]));
    }

    [Fact]
    public async Task The_routers_own_program_parses_a_page() =>
        Assert.Equal(("Köln\n\n| a | b |\n\n", 0, null), await ExtractAsync("a.html", [.. "<h1>Köln</h1><table><td>a<td>b"u8]));

    [Theory]
    [InlineData(new byte[0], "invalid_file", "empty")]
    [InlineData(new byte[] { 1, 0, 200, 3 }, "unsupported_file", "binary")]
    public async Task A_refusal_has_its_cause_and_its_code(byte[] bytes, string code, string cause)
    {
        var error = await RouterHost.ErrorAsync(await PostAsync(await RouterHost.SharedAsync(), "a", bytes), 400);
        Assert.Equal(code, error.GetProperty("code").GetString());
        Assert.Contains(cause, error.GetProperty("message").GetString());
    }

    [Fact]
    public async Task A_file_may_be_larger_than_a_json_body_but_has_a_limit_of_its_own()
    {
        Assert.Equal(5 << 20, (await ExtractAsync("a.txt", [.. Enumerable.Repeat((byte)'a', 5 << 20)])).Text!.Length);
        var error = await RouterHost.ErrorAsync(await PostAsync(await RouterHost.SharedAsync(), "a.txt", new byte[Document.MaxBytes + 1]), 413);
        Assert.Equal("A file may have 64 MiB.", error.GetProperty("message").GetString());
    }

    [Fact]
    public async Task A_file_counts_against_the_budget_of_large_bodies()
    {
        await using var router = await RouterHost.StartAsync(new ScriptedLoop(), builder => builder.Services.AddSingleton(new BodyBudget(1)));
        var error = await RouterHost.ErrorAsync(await PostAsync(router, "a.txt", new byte[2 * BodyBudget.FreeBytes]), 429);
        Assert.Contains("large requests", error.GetProperty("message").GetString());
    }

    [Fact]
    public async Task A_type_that_a_foreign_page_can_post_unasked_is_refused() =>
        await RouterHost.ErrorAsync(await PostAsync(await RouterHost.SharedAsync(), "a.txt", [.. "text"u8], "text/plain"), 415);
}
