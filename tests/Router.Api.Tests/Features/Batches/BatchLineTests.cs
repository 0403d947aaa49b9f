using System.Text;
using Mesh.Features.Batches;
using Router.Api.Tests.Features.Documents;
using Router.Api.Tests.Features.Memory;
using Router.Api.Tests.State;
using Router.Api.Tests.Workers;
using static Router.Api.Tests.Features.Batches.BatchCalls;

namespace Router.Api.Tests.Features.Batches;

public sealed class BatchLineTests
{
    [Theory]
    [InlineData("{'custom_id': 'b', 'url': ", "invalid_json_line"), InlineData("[1]", "invalid_json_line")]
    [InlineData("{'custom_id': 'a', 'url': '/v1/chat/completions', 'body': {}}", "duplicate_custom_id")]
    [InlineData("{'url': '/v1/chat/completions', 'body': {}}", "missing_required_parameter")]
    [InlineData("{'custom_id': 'b', 'url': '/v1/embeddings', 'body': {}}", "invalid_url")]
    [InlineData("{'custom_id': 'b', 'method': 'GET', 'url': '/v1/chat/completions', 'body': {}}", "invalid_value")]
    [InlineData("{'custom_id': 'b', 'url': '/v1/chat/completions', 'body': 1}", "invalid_type")]
    [InlineData("{'custom_id': 'b', 'url': '/v1/chat/completions', 'body': {'model': 'none'}}", "model_not_found")]
    public async Task A_wrong_line_is_named_by_its_number_and_nothing_runs(string line, string code)
    {
        await using var router = await RouterHost.SharedAsync();
        var batch = await router.Client.EndedAsync(await router.Client.SubmitAsync([Question("a"), "", line.Replace('\'', '"'), Question("c")]), "failed");
        var error = Assert.Single(batch["errors"]!["data"]!.AsArray())!;
        Assert.Equal((3, code), ((int)error["line"]!, (string?)error["code"]));
        Assert.Empty(router.Loop.Requests);
    }

    [Fact]
    public async Task A_file_as_Windows_saves_it_runs_or_names_its_fault()
    {
        await using var router = await RouterHost.SharedAsync();
        var text = string.Concat(Questions(2).Select(line => $"{line}\r\n")) + " \r\n";
        await router.Client.AnsweredAsync(await router.Client.SubmitAsync([.. Encoding.UTF8.Preamble, .. Encoding.UTF8.GetBytes(text)]), 2);
        foreach (var (bytes, cause) in new[] { (Encoding.Unicode.GetBytes(text), "UTF-8"), ([], "no requests") })
            Assert.Contains(cause, $"{(await router.Client.EndedAsync(await router.Client.SubmitAsync(bytes), "failed"))["errors"]}");
    }

    [Theory]
    [InlineData("/v1/responses", "input", "response"), InlineData("/v1/completions", "prompt", "text_completion")]
    public async Task A_line_gets_its_routes_reply_and_warnings(string url, string field, string kind)
    {
        await using var router = await RouterHost.SharedAsync();
        var id = await router.Client.SubmitAsync([Line("a", new Dictionary<string, object> { [field] = "Hi", ["colour"] = "red" }, url)], url);
        var reply = Assert.Single(await router.Client.ResultsAsync(await router.Client.EndedAsync(id)))["response"]!;
        Assert.Equal((kind, "ignored: colour"), ((string?)reply["body"]!["object"], (string?)reply["headers"]!["x-mesh-warning"]));
        Assert.Contains("Hello there", $"{reply["body"]}");
        await router.Client.GetAsync($"/v1/responses/{reply["body"]!["id"]}").CodeAsync(404);
    }

    [Fact]
    public async Task A_line_has_the_vectors_of_a_request()
    {
        const string Url = "/v1/embeddings";
        await using var router = await RouterHost.StartRealAsync(["generalist"]);
        var body = new { model = "generalist", input = (string[])["One", "Two"] };
        var batch = await router.Client.EndedAsync(await router.Client.SubmitAsync([Line("a", body, Url)], Url));
        var asked = (await router.Client.CallAsync(Url, body)).Json;
        Assert.Equal($"{asked}", $"{Assert.Single(await router.Client.ResultsAsync(batch))["response"]!["body"]}");
        Assert.Equal((long)asked["usage"]!["prompt_tokens"]!, (long)batch["usage"]!["input_tokens"]!);
    }

    [Theory]
    [InlineData("'stream': true"), InlineData("'mesh': {'background': true}"), InlineData("'mesh': {'approvals': {'call_1': true}}")]
    public async Task A_line_cannot_stream_or_approve_a_tool(string field)
    {
        await using var router = await RouterHost.SharedAsync();
        var id = await router.Client.SubmitAsync([Question("a").Replace("\"max_tokens\":4", field.Replace('\'', '"'))]);
        Assert.Contains("batch", $"{(await router.Client.EndedAsync(id))["errors"]!["data"]![0]!["message"]}");
        Assert.Empty(router.Loop.Requests);
    }

    [Fact]
    public async Task Lines_with_one_model_and_one_beginning_run_together()
    {
        await using var router = await RouterHost.StartAsync(new ScriptedWorkers("alpha", "beta"), new ScriptedLoop(),
            "--Mesh:Router:MaxConcurrent=1", "--Mesh:Router:MaxChoices=1", "--Mesh:Router:MaxQueued=0");
        string[] starts = [string.Concat(Enumerable.Repeat("Sort this. ", 12)), string.Concat(Enumerable.Repeat("Rate that. ", 12))];
        await router.Client.EndedAsync(await router.Client.SubmitAsync(
            [.. Enumerable.Range(0, 24).Select(i => Question($"{i}", starts[i % 2] + i, i % 3 == 0 ? "alpha" : "beta"))]));
        var run = router.Loop.Requests.Select(request => ScriptedWorkers.Tokenizer.Decode(request.Prompt.ToArray())).ToList()
            .ConvertAll(prompt => (prompt.Contains("Sort"), int.Parse(string.Concat(prompt.Where(char.IsAsciiDigit)), null) % 3 == 0));
        Assert.Equal(3, run.Zip(run.Skip(1)).Count(pair => pair.First != pair.Second));
    }

    [Fact]
    public async Task A_lease_reads_only_its_own_row()
    {
        using var store = new TestStore();
        var plan = await store.ReadAsync(sql => sql.Query(
            $"EXPLAIN QUERY PLAN SELECT body FROM batch_lines WHERE {LineQueue.Unanswered("a", 1)}", row => row.GetString(3)), default);
        Assert.EndsWith("(batch=? AND place=?)", Assert.Single(plan));
    }

    [Theory]
    [InlineData("assistants", "24h", Chat, "input_file_id"), InlineData("batch", "1h", Chat, "completion_window")]
    [InlineData("batch", "24h", "/v1/messages", "endpoint")]
    public async Task A_wrong_request_makes_no_batch(string purpose, string window, string endpoint, string field)
    {
        await using var router = await RouterHost.SharedAsync();
        var file = (string?)(await CollectionCalls.JsonOfAsync(router.Client.TryUploadAsync("a.jsonl", [1], purpose)))["id"];
        var refusal = await RouterHost.ErrorAsync(
            await router.Client.PostAsJsonAsync(BatchesUrl, new { input_file_id = file, endpoint, completion_window = window }), 400);
        Assert.Equal(field, refusal.GetProperty("param").GetString());
    }
}
