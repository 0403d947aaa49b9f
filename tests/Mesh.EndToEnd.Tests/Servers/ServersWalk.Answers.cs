using System.Text.Json.Nodes;
using Mesh.Testing.Models;
using static Mesh.EndToEnd.Tests.Servers.Asking;

namespace Mesh.EndToEnd.Tests.Servers;

// Answers through the mesh, against those of the server itself.
public abstract partial class ServersWalk
{
    [SkippableTheory, InlineData("llama-chats"), InlineData("ollama-chats"), InlineData("far")]
    public async Task Every_API_streams_the_servers_own_greedy_answer(string model)
    {
        await BeginAsync();
        var (server, prompt, options) = (mesh.ServerOf(model), "The capital of France is Paris. The capital of Italy is", new { temperature = 0, num_predict = 2 });
        var answer = $"{(await server.MessageAsync(Chat(model)))["content"]}";
        var completed = model == "ollama-chats"
            ? $"{(await server.JsonAsync("/api/generate", new { model, prompt, raw = true, stream = false, options }))["response"]}"
            : $"{(await server.JsonAsync("/completion", new { prompt, temperature = 0, n_predict = 2 }))["content"]}";
        Assert.All([answer, completed], text => Assert.Contains("Rome", text));

        await StreamsAsync(answer, ChatPath, Chat(model, new { stream = true }), line => line["choices"]![0]!["delta"]!["content"]);
        await StreamsAsync(answer, "/v1/responses", new { model, input = Question, temperature = 0, max_output_tokens = MaxTokens, stream = true }, line => line["delta"]);
        await StreamsAsync(answer, "/v1/messages", Chat(model, new { stream = true }), line => line["delta"]?["text"]);
        await StreamsAsync(
            answer, "/api/chat", new { model, messages = Chat(model)["messages"], options = options with { num_predict = MaxTokens } }, line => line["message"]!["content"]);
        await StreamsAsync(completed, "/completion", new { model, prompt, temperature = 0, n_predict = 2, stream = true }, line => line["content"]);

        async Task StreamsAsync(string expected, string path, object body, Func<JsonNode, JsonNode?> read)
        {
            string[] pieces = [.. EventsOf((await Router.TextAsync(path, body)).Split('\n')).Select(line => $"{read(line)}").Where(piece => piece.Length > 0)];
            Assert.Equal((path, expected, true), (path, string.Concat(pieces), pieces.Length > 1));
        }
    }

    [SkippableTheory, InlineData("llama"), InlineData("ollama")]
    public async Task A_tool_call_is_the_servers_own(string program)
    {
        await BeginAsync();
        var parameters = new { type = "object", properties = new { city = new { type = "string" } } };
        var chat = Chat($"{program}-calls", new
        {
            tools = new[] { new { type = "function", function = new { name = "get_weather", parameters } } },
            parallel_tool_calls = false,
            max_tokens = 24,
        });
        // The tiny model calls only after its first token, which Ollama's template writes.
        if (program == "llama")
            (chat["logit_bias"], chat["tool_choice"]) = (new JsonObject { ["0"] = 15 }, "required");
        var call = await SameAsync(chat, message => message["tool_calls"]?[0]!["function"] is { } function ? $"{function["name"]} {function["arguments"]}" : null);
        Assert.Matches("^get_weather .*Paris", call);
    }

    [SkippableTheory, InlineData("llama"), InlineData("ollama")]
    public async Task Reasoning_is_the_servers_own(string program)
    {
        await BeginAsync();
        await SameAsync(Chat($"{program}-reasons"), message => message["reasoning_content"] ?? message["reasoning"]);
    }

    [SkippableTheory, InlineData("llama"), InlineData("ollama")]
    public async Task A_schema_is_obeyed_and_a_field_that_the_server_would_ignore_is_refused(string program)
    {
        await BeginAsync();
        var schema = JsonNode.Parse("""{"type":"object","properties":{"city":{"enum":["Rome","Oslo"]}},"required":["city"],"additionalProperties":false}""");
        var chat = Chat($"{program}-chats", new { max_tokens = 24, response_format = new { type = "json_schema", json_schema = new { name = "city", strict = true, schema } } });
        Assert.Equal("Rome", await SameAsync(chat, message => JsonNode.Parse($"{message["content"]}")!["city"]));

        chat = Chat($"{program}-chats", new { min_tokens = 5 });
        await mesh.ServerOf($"{program}-chats").MessageAsync(chat);
        var error = await RefusedAsync(chat);
        Assert.Equal("min_tokens unsupported_value", $"{error["param"]} {error["code"]}");
    }

    [SkippableTheory, InlineData("llama"), InlineData("ollama")]
    public async Task An_image_reaches_the_server_unchanged(string program)
    {
        await BeginAsync();
        Assert.NotEqual(await SeeAsync(1), await SeeAsync(2));

        async Task<string> SeeAsync(int seed)
        {
            var (model, image) = ($"{program}-sees", Convert.ToBase64String(NoiseImage.Bmp(64, 64, seed)));
            object[] parts = [new { type = "image_url", image_url = new { url = $"data:image/bmp;base64,{image}" } }, new { type = "text", text = "See." }];
            // Ollama's OpenAI route makes a message of each part, so its own route is the reference.
            return program == "llama" ? await SameAsync(Chat(model, content: parts), message => message["content"]) : await SameAsync(model, "/api/chat", new
            {
                model,
                messages = new[] { new { role = "user", content = "See.", images = new[] { image } } },
                options = new { temperature = 0, num_predict = MaxTokens },
                stream = false,
            }, reply => reply["message"]!["content"]);
        }
    }

    [SkippableTheory, InlineData("llama-embeds"), InlineData("ollama-embeds")]
    public async Task Embeddings_are_the_servers_own(string model)
    {
        await BeginAsync();
        var direct = await EmbedAsync(mesh.ServerOf(model));
        Assert.NotEmpty(direct);
        Assert.Equal(direct, await EmbedAsync(Router), (one, other) => Math.Abs(one - other) < 1e-3);

        async Task<double[]> EmbedAsync(HttpClient client) =>
        [
            .. (await client.JsonAsync("/v1/embeddings", new { model, input = (string[])["Rome", "the sea"] }))["data"].Items()
                .SelectMany(one => one["embedding"].Items()).Select(number => (double)number),
        ];
    }

    private Task<string> SameAsync(JsonNode chat, Func<JsonNode, JsonNode?> read) =>
        SameAsync($"{chat["model"]}", ChatPath, chat, reply => read(reply["choices"]![0]!["message"]!));

    private async Task<string> SameAsync(string model, string path, object body, Func<JsonNode, JsonNode?> read)
    {
        // A prompt cache changes the rounding, so both answers must find it filled.
        await mesh.ServerOf(model).JsonAsync(path, body);
        var direct = $"{read(await mesh.ServerOf(model).JsonAsync(path, body))}";
        Assert.NotEmpty(direct);
        Assert.Equal(direct, $"{read(await Router.JsonAsync(path, body))}");
        return direct;
    }
}
