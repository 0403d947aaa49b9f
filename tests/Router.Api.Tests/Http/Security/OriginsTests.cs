using Microsoft.Extensions.Options;

namespace Router.Api.Tests.Http.Security;

public sealed class OriginsTests
{
    private const string ClientHeaders = "authorization,content-type,x-stainless-os,x-api-key,anthropic-version,anthropic-dangerous-direct-browser-access";

    private static readonly (string Pasted, string Sent)[] Allowed =
    [
        ("app://obsidian.md", "app://obsidian.md"), (" Tauri://Localhost/ ", "tauri://localhost"), ("capacitor://localhost", "capacitor://localhost"),
        ("vscode-webview://0a1b2c", "vscode-webview://0a1b2c"), ("chrome-extension://abcdefgh/", "chrome-extension://abcdefgh"), ("app://.", "app://."),
        ("moz-extension://6F1C-42", "moz-extension://6f1c-42"), ("safari-web-extension://6F1C-42", "safari-web-extension://6F1C-42"), ("file://", "file://"),
        ("HTTPS://Example.org:443/", "https://example.org"), ("http://[::1]:3000", "http://[::1]:3000"), ("https://bücher.example", "https://xn--bcher-kva.example"),
    ];

    [Fact]
    public async Task An_origin_of_any_scheme_is_allowed_as_people_paste_it_and_no_other()
    {
        await using var router = await RouterHost.StartAsync(settings: [.. Allowed.Select((origin, i) => $"--Mesh:Router:AllowedOrigins:{i}={origin.Pasted}")]);
        foreach (var (_, origin) in Allowed)
        {
            using var preflight = await SendAsync(
                router, HttpMethod.Options, $"Origin: {origin}", "Access-Control-Request-Method: POST", $"Access-Control-Request-Headers: {ClientHeaders}");
            Assert.Equal([origin], preflight.Headers.GetValues("Access-Control-Allow-Origin"));
            Assert.Equal([ClientHeaders], preflight.Headers.GetValues("Access-Control-Allow-Headers"));
            using var answer = await SendAsync(router, HttpMethod.Post, $"Origin: {origin}");
            Assert.Equal(200, (int)answer.StatusCode);
            Assert.Equal([origin], answer.Headers.GetValues("Access-Control-Allow-Origin"));
        }
        foreach (var origin in (string[])["app://obsidian.md.example", "https://obsidian.md", "https://example.org:8443", "null", $"app://{router.Address.Authority}"])
        {
            var answer = await SendAsync(router, HttpMethod.Post, $"Origin: {origin}");
            Assert.False(answer.Headers.Contains("Access-Control-Allow-Origin"));
            var message = (await RouterHost.ErrorAsync(answer, 403)).GetProperty("message").GetString();
            Assert.EndsWith(origin == "null" ? "cannot be allowed." : $"Mesh__Router__AllowedOrigins__{Allowed.Length}={origin}", message);
        }
    }

    [Theory]
    [InlineData("*", "cannot contain '*'"), InlineData("chrome-extension://*", "cannot contain '*'"), InlineData("null", "cannot be 'null'")]
    [InlineData("example.org", "must be one origin"), InlineData("https://example.org/app", "must be one origin"), InlineData("app://a,app://b", "must be one origin")]
    public async Task What_is_no_origin_stops_the_start_with_the_reason(string origin, string reason) => Assert.Contains(
        $"AllowedOrigins:0 {reason}",
        (await Assert.ThrowsAsync<OptionsValidationException>(() => RouterHost.StartAsync(settings: $"--Mesh:Router:AllowedOrigins:0={origin}"))).Message);

    [Theory]
    [InlineData(401, "Origin: https://example.org", "Sec-Fetch-Site: same-origin"), InlineData(401, "Origin: http://localhost:81", "Sec-Fetch-Site: same-origin")]
    [InlineData(401, "Origin: https://example.org", "X-Forwarded-Host: example.org:443"), InlineData(401, "Origin: http://192.0.2.1:81", "X-Forwarded-Host: 192.0.2.1:81")]
    [InlineData(403, "Origin: https://other.example.org", "Sec-Fetch-Site: same-site"), InlineData(401, "Origin: https://other.example", "X-Forwarded-Host: example.org")]
    [InlineData(401, "Origin: http://rebound.example", "X-Forwarded-Host: rebound.example"), InlineData(401, "Origin: null", "Sec-Fetch-Site: same-origin")]
    public async Task Behind_a_proxy_that_changes_the_host_no_page_may_write_without_a_key(int status, params string[] headers)
    {
        await using var router = await RouterHost.StartAsync();
        using var answer = await SendAsync(router, HttpMethod.Post, headers);
        Assert.Equal(status, (int)answer.StatusCode);
    }

    private static async Task<HttpResponseMessage> SendAsync(RouterHost router, HttpMethod method, params string[] headers)
    {
        using var request = new HttpRequestMessage(method, "/mesh/experts/alpha/online");
        foreach (var header in headers)
            request.Headers.Add(header.Split(": ")[0], header.Split(": ")[1]);
        return await router.Client.SendAsync(request);
    }
}
