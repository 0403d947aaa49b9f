using System.Text;
using System.Text.Json.Nodes;
using Mesh.Features.Tools.Calls;
using Mesh.Platform.Keys;
using Mesh.Serving.Hosted;
using Mesh.Store;
using Mesh.Testing;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Http.Security;
using Router.Api.Tests.Features.Batches;
using Router.Api.Tests.Features.Documents;
using Router.Api.Tests.Features.Memory;
using Router.Api.Tests.State;

namespace Router.Api.Tests.Features.Users;

/// <summary>It takes its routes and its kinds of data from the router, so it covers those that are added later.</summary>
[Trait("Suite", "CI")]
public sealed class IsolationTests : IDisposable
{
    private readonly TemporaryFolder _data = new();

    public void Dispose() => _data.Dispose();

    [Fact]
    public async Task No_route_shows_or_changes_what_another_user_has()
    {
        var keys = new ApiKeyFile(Path.Combine(_data.Path, "api-keys"));
        var (admin, annsKey, bobsKey) = (keys.Add("lead", ApiKeyRole.Admin), keys.Add("annika"), keys.Add("bobbie"));
        await using var router = await RouterHost.StartToysAsync(null, $"--Mesh:Data={_data.Path}", $"--Mesh:ApiKeysFile={keys.FilePath}");
        using Person ann = new(router, "annika", annsKey), bob = new(router, "bobbie", bobsKey);
        await ann.LeaveDataAsync();
        await bob.LeaveDataAsync();
        var routes = router.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
            .SelectMany(route => (route.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods ?? ["GET", "POST"]).Select(method => (method, route)))
            .OrderBy(one => one.method != "GET").ToList();
        var halts = routes.FindAll(one => Halts(one.method, one.route));
        routes.RemoveAll(halts.Contains);
        Assert.True(routes.Count > 100, $"Only {routes.Count} routes were found.");

        // The same requests must find all of it for its owner, or their finding nothing would prove nothing.
        var own = string.Concat((await ann.TryAsync(routes.Where(one => one.method == "GET" || Person.Reads(one.route)), ann)).Select(one => one.Body));
        Assert.All(ann.Secrets, secret => Assert.Contains(secret, own));

        foreach (var (asker, other) in new[] { (bob, ann), (ann, bob) })
        {
            var before = await ExportAsync(other);
            Assert.All(router.Services.GetServices<IUserData>(), kind => Assert.True(before[kind.Name] is JsonArray { Count: > 0 }, kind.Name));
            foreach (var (request, body) in await asker.TryAsync(routes, other))
                foreach (var text in other.Secrets.Concat(other.Ids.Where(id => !request.Contains(id, StringComparison.Ordinal))))
                    if (body.Contains(text, StringComparison.Ordinal))
                        Assert.Fail($"{request} shows '{text}': {body}");
            Assert.Equal($"{before}", $"{await ExportAsync(other)}");
            Assert.False(router.Node.IsHalted);
            // The asker's requests have deleted their own data.
            await asker.LeaveDataAsync();
        }
        Assert.All(await bob.TryAsync(halts, ann), one => Assert.DoesNotContain(ann.Secrets, one.Body.Contains));

        async Task<JsonNode> ExportAsync(Person person) => (await router.As(admin).GetFromJsonAsync<JsonNode>($"/mesh/users/{person.Name}/export"))!;
    }

    /// <summary>The test's node takes any text for a signed halt, and a halted router refuses much. So these come last.</summary>
    private static bool Halts(string method, RouteEndpoint route) => method == "POST" && route.RoutePattern.RawText!.EndsWith("/halt", StringComparison.Ordinal);

    private sealed class Person(RouterHost router, string name, string key) : IDisposable
    {
        private readonly HttpClient _client = new() { BaseAddress = router.Address, DefaultRequestHeaders = { Authorization = new("Bearer", key) } };
        private readonly Dictionary<string, string> _ids = [];
        private string _epoch = "";

        public string Name => name;

        public IEnumerable<string> Ids => _ids.Values;

        /// <summary>One for each kind of text. No request of another user has them.</summary>
        public string[] Secrets =>
            [.. ((string[])["memory", "input", "background", "comment", "chat", "title", "image", "document", "batch"]).Select(SecretOf)];

        public static bool Reads(RouteEndpoint route) => route.RoutePattern.RawText == "/mesh/chats/read";

        public void Dispose() => _client.Dispose();

        public async Task LeaveDataAsync()
        {
            var memory = (await _client.CallAsync("/mesh/memories", new { question = MemoryCalls.Question, correction = SecretOf("memory") })).Json;
            (_ids["memory"], _ids["hash"]) = ((string)memory["id"]!, (string)memory["hash"]!);
            _ids["response"] = (await _client.CallAsync("/v1/responses", new { model = "mesh", input = SecretOf("input"), max_output_tokens = 16 })).Id;
            var background = new { model = "mesh", input = SecretOf("background"), max_output_tokens = 16, background = true };
            _ids["background"] = (await _client.CallAsync("/v1/responses", background)).Id;
            await _client.GetStringAsync($"/v1/responses/{_ids["background"]}?stream=true");
            using var detached = await _client.PostAsJsonAsync(
                MemoryCalls.Chat, new { model = "mesh", messages = new[] { MemoryCalls.Turn("user", "Hi") }, max_tokens = 4, stream = true, mesh = new { detach = true } });
            _ids["answer"] = detached.Headers.GetValues("x-mesh-answer").Single();
            _ids["rated"] = (await _client.ChatAsync("Hello")).Id;
            await _client.CallAsync("/mesh/feedback", new { completion_id = _ids["rated"], vote = "up", comment = SecretOf("comment") });
            await LeaveChatAsync();
            _ids["collection"] = await _client.CollectAsync(("notes.txt", SecretOf("document")));
            _ids["file"] = (await _client.IdsAsync($"{CollectionCalls.Stores}/{_ids["collection"]}/files"))[0];
            _ids["batch"] = await _client.SubmitAsync([BatchCalls.Question(SecretOf("batch"))]);
            _ids["results"] = (string)(await _client.EndedAsync(_ids["batch"]))["output_file_id"]!;
            await Eventually.AnswersAsync(async () => await router.Database.CountAsync("batches WHERE due IS NOT NULL") == 0, "its lines are deleted");
            _ids["user"] = (string)(await _client.GetFromJsonAsync<JsonNode>("/mesh/me"))!["id"]!;
            var (calls, call) = (router.Services.GetRequiredService<CallStore>(), new HostedCall(_ids["call"] = $"call_{Guid.NewGuid():n}", 1, "tool", "{}"));
            await calls.AddWaitingAsync(new(_ids["user"]), call, "server", default);
            await calls.EndAsync(new(_ids["user"]), call, new($"the result of {call.Id}"));
            await Signals.UntilAsync(
                async () => await _client.GetStringAsync("/mesh/requests") is var records && records.Contains(_ids["rated"], StringComparison.Ordinal)
                    && records.Contains(_ids["background"], StringComparison.Ordinal), "the requests are recorded");
        }

        /// <summary>Sends each route every id and name of the other user: in its path, its query and its body.</summary>
        public async Task<List<(string Request, string Body)>> TryAsync(IEnumerable<(string Method, RouteEndpoint Route)> routes, Person other)
        {
            var answers = new List<(string, string)>();
            foreach (var (method, route) in routes)
                foreach (var path in other.PathsOf(route))
                    foreach (var (query, body) in other.AttemptsOf(method, route, _epoch))
                    {
                        using var request = new HttpRequestMessage(new(method), path + query);
                        request.Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json");
                        using var response = await _client.SendAsync(request);
                        Assert.True(route.Metadata.GetMetadata<AccessAttribute>()!.Access < Access.Admins || (int)response.StatusCode is 403 or 415, $"{method} {path}");
                        Assert.NotEqual(StatusCodes.Status429TooManyRequests, (int)response.StatusCode);
                        answers.Add((Uri.UnescapeDataString($"{method} {path}{query} {body}"), $"{response.Headers}{await response.Content.ReadAsStringAsync()}"));
                    }
            return answers;
        }

        private string SecretOf(string kind) => $"{kind}-of-{name}-only";

        private async Task LeaveChatAsync()
        {
            using var on = await _client.PutAsJsonAsync("/mesh/chats", new { sync = true });
            _epoch = (string)(await on.Content.ReadFromJsonAsync<JsonNode>())!["epoch"]!;
            var (id, image) = (_ids["chat"], _ids["image"]) = ($"c-{Guid.NewGuid():n}", $"i-{Guid.NewGuid():n}");
            using var bytes = new ByteArrayContent(Encoding.UTF8.GetBytes(SecretOf("image"))) { Headers = { ContentType = new("application/octet-stream") } };
            (await _client.PutAsync($"/mesh/chats/images/{image}?epoch={_epoch}&chat={id}", bytes)).EnsureSuccessStatusCode().Dispose();
            object[] messages = [new { key = "m", role = "user", content = SecretOf("chat") }];
            await _client.CallAsync("/mesh/chats/exchange", new { epoch = _epoch, chats = new[] { new { id, title = SecretOf("title"), messages } } });
        }

        private IEnumerable<string> PathsOf(RouteEndpoint route) => (route.RoutePattern.Parameters.Count == 0 ? [""] : Ids.Append(name)).Select(value =>
            "/" + string.Join('/', route.RoutePattern.PathSegments.Select(segment => string.Concat(segment.Parts.Select(part => part switch
            {
                RoutePatternLiteralPart literal => literal.Content,
                _ => Uri.EscapeDataString(value),
            })))));

        /// <param name="epoch">The asker's own, so that their writes are taken.</param>
        private IEnumerable<(string Query, string? Body)> AttemptsOf(string method, RouteEndpoint route, string epoch)
        {
            string[] queries = route.RoutePattern.Parameters.Count > 0 ? ["", "?stream=true"] :
            [
                "", "?all=true", $"?person={name}", $"?all=true&person={name}", $"?key={name}", $"?name={name}", $"?user={Uri.EscapeDataString(_ids["user"])}",
                $"?id={_ids["rated"]}", $"?completion_id={_ids["rated"]}", "?query=only", "?background=true",
            ];
            if (method is "GET" or "DELETE")
                return queries.Select(query => (query, (string?)null));
            var ask = $$"""
                "model": "mesh", "max_tokens": 4, "max_output_tokens": 16, "stream": false, "options": {"num_predict": 4}
                """;
            string[] bodies = route.RoutePattern.Parameters.Count > 0 ? [$$"""{"into": "{{name}}", "query": "document", "everybody": true}"""] :
            [
                $$"""{ {{ask}}, "messages": [{"role": "user", "content": "{{MemoryCalls.Question}}"}] }""",
                $$"""{ {{ask}}, "prompt": "{{MemoryCalls.Question}}", "n_predict": 4 }""",
                $$"""{ {{ask}}, "input": "Go on.", "previous_response_id": "{{_ids["response"]}}" }""",
                $$"""{ "completion_id": "{{_ids["rated"]}}", "vote": "down" }""",
                $$"""{ "completion_id": "{{_ids["rated"]}}", "correction": "It is wrong." }""",
                $$"""{ "chats": [{"id": "{{_ids["chat"]}}"}] }""",
                $$"""{ "answers": ["{{_ids["answer"]}}", "{{_ids["rated"]}}", "{{_ids["background"]}}"] }""",
                $$"""{ "epoch": "{{_epoch}}" }""",
                $$"""{ "file_ids": ["{{_ids["file"]}}"] }""",
                $$"""{ "epoch": "{{epoch}}", "chats": [{"id": "{{_ids["chat"]}}", "deleted": true}] }""",
            ];
            return bodies.Select(body => ("", (string?)body));
        }
    }
}
