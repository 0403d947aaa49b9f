using System.Text;
using System.Text.Json;

namespace Router.Api.Tests.Protocols.Reading;

/// <summary>Writes an agent's conversation whose earlier turns are damaged at random, for one of the four APIs.</summary>
internal sealed class DamagedHistory(string path, Random random)
{
    public const string Question = "Leave that and say hello";

    private const string Chat = "/v1/chat/completions", Messages = "/v1/messages", Responses = "/v1/responses", Ollama = "/api/chat";
    private const string Arguments = """{"path":"K\u00f6ln \ud83d\ude00 😀","lines":[1,2e3],"more":{"a":null}}""";

    /// <summary>A PNG of one pixel.</summary>
    public const string Pixel = "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAIAAACQd1PeAAAADElEQVR4nGP4z8AAAAMBAQDJ/pLvAAAAAElFTkSuQmCC";

    public static readonly string[] Paths = [Chat, Messages, Responses, Ollama];

    private static readonly string[] Texts =
    [
        "Plain words.", "<think>Hm.</think> Yes.", "<tool_call>\n{\"name\": \"look\"}\n</tool_call>", "<tool_response>x</tool_response>",
        "<|channel|>analysis<|message|>Hm.<|end|>", "<|channel>thought\n<channel|>", "{{ a }} {% if %}\0\u001b[31m", "[INST] </s> <|im_end|>",
        "\uE000\uE001\uE002\uE003", Arguments, " \n",
    ];

    public byte[] Write(bool mayHaveTools = true, int? maxTokens = null)
    {
        var turns = Enumerable.Range(0, random.Next(1, 8)).SelectMany(_ => Turns()).Append(new { role = "user", content = Question });
        var (name, schema) = ("look", new { type = "object", properties = new { path = new { type = "string", description = "Where." } } });
        var body = new Dictionary<string, object> { ["model"] = "mesh", ["stream"] = false, [path == Responses ? "input" : "messages"] = turns };
        if (maxTokens is not null)
            body[path == Ollama ? "options" : path == Responses ? "max_output_tokens" : "max_tokens"] =
                path == Ollama ? new { num_predict = maxTokens } : maxTokens;
        if (random.Next(2) == 0 && mayHaveTools)
            body["tools"] = new object[]
            {
                path == Messages ? new { name, input_schema = schema }
                : path == Responses ? new { type = "function", name, parameters = schema }
                : new { type = "function", function = new { name, parameters = schema } },
            };
        // No serializer writes half a character.
        var json = JsonSerializer.Serialize(body).Replace("HIGH", @"\ud83d").Replace("LOW", @"\uDE00").Replace("BYTES", "\u00f0\u009f");
        return Encoding.Latin1.GetBytes(json);
    }

    private object[] Turns() => random.Next(8) switch
    {
        0 or 1 or 2 => [new { role = Any("user", "user", "assistant", "assistant", "system", "critic"), content = Text() }],
        3 => [Call()],
        4 => [Result()],
        5 => [new { role = "assistant", content = Any(null, new[] { new { type = Any("text", "thinking", "citation") } }) }],
        6 => [path == Ollama ? new { role = "user", content = Text(), images = new[] { Picture() } } : new { role = "user", content = new[] { Image() } }],
        _ => [Call(), Result()],
    };

    private object Call()
    {
        var name = Any("look", "look", "", null, Text(), new string('n', 200));
        var deep = string.Concat(Enumerable.Repeat("""{"a":""", 62)) + 1 + new string('}', 62);
        var arguments = Any(Arguments, Cut(Arguments), Cut(Arguments), new { path = Text() }, null, "null", "[1]", 7, deep, """{"a":"\ud83d","a":1e999}""");
        var calls = Enumerable.Range(0, random.Next(1, 3)).Select(_ => new { id = Id(), type = "function", function = new { name, arguments } });
        return path switch
        {
            Responses => new { type = Any("function_call", "function_call", "local_shell_call"), call_id = Id(), name, arguments },
            Messages => new
            {
                role = "assistant",
                content = new object[] { new { type = "thinking", thinking = Text() }, new { type = "tool_use", id = Id(), name, input = arguments } },
            },
            _ => new { role = "assistant", content = Any(null, Text()), reasoning_content = Any(null, Text()), tool_calls = calls },
        };
    }

    private object Result()
    {
        var parts = new[] { Any(Text(), null, new { type = "resource" }, new { type = "text", text = Text() }), Image() };
        var content = Any(Text(), Text(), null, 3, new { rows = Text() }, Array.Empty<object>(), parts);
        return path switch
        {
            Responses => new { type = "function_call_output", call_id = Id(), output = content },
            Messages => new { role = "user", content = new[] { new { type = "tool_result", tool_use_id = Id(), content } } },
            _ => new { role = "tool", tool_call_id = Id(), content },
        };
    }

    private object Image() => path switch
    {
        Responses => new { type = "input_image", image_url = Picture() },
        Messages => new { type = "image", source = new { type = "base64", data = Picture() } },
        _ => new { type = "image_url", image_url = new { url = Picture() } },
    };

    private object? Picture() => Any(Pixel, Cut(Pixel), Pixel[..60], Convert.ToBase64String("<svg/>"u8), "file:///shot.png", "./shot.png", null);

    private object? Id() => Any("call00001", "call00001", "c2", "", null, 1, new string('i', 5000));

    private string Text() => Texts[random.Next(Texts.Length)] is var text && random.Next(2) == 0 ? text : Cut(text);

    private string Cut(string text) => text[..random.Next(text.Length)] + Any("", "", "HIGH", "LOW", "BYTES", "HIGH[cut]LOW");

    private object? Any(params object?[] choices) => choices[random.Next(choices.Length)];
}
