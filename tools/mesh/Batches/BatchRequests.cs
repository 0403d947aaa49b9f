using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Mesh.Tool.Batches;

/// <summary>What is asked for each row, and how its answer is read. Without a prompt, the rows are OpenAI's requests already.</summary>
internal sealed partial record BatchRequests(RowFile Input, string? Prompt, string? System, JsonObject Settings)
{
    public string[]? Properties =>
        Settings["json_schema"]?["properties"] is JsonObject { Count: > 0 } all ? [.. all.Select(one => one.Key)] : null;
    public string Endpoint => Prompt is null ? Input.Read().First().Cell("url") : "/v1/chat/completions";
    private string ColumnList => $"The columns are {string.Join(", ", Input.Columns.Take(100).Select(name => $"{{{name}}}"))}.";

    public string IdOf(Row row) => Prompt is null ? row.Cell("custom_id") : $"row-{row.Number}";

    /// <summary>Checks the prompt and every row on the way.</summary>
    public string Hash()
    {
        if (Prompt is null ? !Input.Columns.Contains("custom_id") : Fill(System + Prompt, _ => "") == Fill(System + Prompt, name => name))
            throw ToolException.Usage($"--prompt must name a column in braces. {ColumnList}");
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var size = 0L;
        foreach (var line in Input.Read().Select(LineOf))
            hash.AppendData((size += line.Length) <= RowFile.MaxBytes ? line
                : throw ToolException.Usage($"A batch has at most {RowFile.MaxBytes >> 20} MiB of requests. Split {Input.Name}."));
        return size > 0 ? Convert.ToHexStringLower(hash.GetHashAndReset()) : throw ToolException.Usage($"{Input.Name} has only a header.");
    }

    public byte[] LineOf(Row row)
    {
        if (Prompt is null)
            return Encoding.UTF8.GetBytes($"{row.Json}\n");
        var body = Settings.DeepClone();
        body["messages"] = new JsonArray(System is null ? [Message("user", Prompt)] : [Message("system", System), Message("user", Prompt)]);
        var request = new JsonObject { ["custom_id"] = IdOf(row), ["method"] = "POST", ["url"] = Endpoint, ["body"] = body };
        return Encoding.UTF8.GetBytes($"{Row.TextOf(request)}\n");

        JsonObject Message(string role, string text) => new() { ["role"] = role, ["content"] = Fill(text, row.Cell) };
    }

    public (JsonNode? Answer, string? Error) Read(JsonNode? result)
    {
        var body = result?["response"]?["body"];
        if ((int?)result?["response"]?["status_code"] != 200)
            return (null, (string?)(result?["error"] ?? body?["error"])?["message"] ?? "It did not run.");
        if (Prompt is null || body?["choices"]?[0] is not { } choice)
            return (result, null);
        var text = Row.TextOf(choice["message"]?["content"]).Trim();
        return (string?)choice["finish_reason"] == "length" ? (null, "The answer was cut off by --max-tokens or the model's context.")
            : Settings["json_schema"] is null ? (text, null)
            : Row.Parse(text) is { } answer && (Properties is null || answer is JsonObject) ? (answer, null)
            : (null, $"The answer is not the schema's JSON: {text}");
    }

    /// <summary>Braces around what cannot be meant as a name, such as JSON, stay as they are.</summary>
    private string Fill(string text, Func<string, string> cell) => Braces().Replace(text, match => match.Groups["name"].Value.Trim() switch
    {
        "" => match.Groups["literal"].Success ? match.Groups["literal"].Value : match.Value,
        var name when Input.Columns.Contains(name) => cell(name),
        var name when name.AsSpan().ContainsAny("\"':,|\n") || !name.Any(char.IsLetter) => match.Value,
        _ => throw ToolException.Usage($"There is no column {match}. {ColumnList} For literal braces, write {{{match}}}."),
    });

    [GeneratedRegex(@"\{(?<literal>\{[^{}]*\})\}|\{(?<name>[^{}]*)\}")]
    private static partial Regex Braces();
}
