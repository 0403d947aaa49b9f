using System.Text;
using System.Text.Json.Nodes;
using Mesh.Testing;
using Mesh.Tool.Batches;

namespace Mesh.Tool.Tests.Batches;

/// <summary>From a user's file to requests, and from results to a file. <c>BatchCommandTests</c> has the router between them.</summary>
public sealed class BatchFilesTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly List<string> _warnings = [];

    [Theory]
    [InlineData("id,text\n1,\"Größe, gut\"\n")]
    [InlineData("\ufeffid;text\r\n1;Größe, gut\r\n;\r\n\r\n;\r\n")]
    [InlineData("id\ttext\r1\tGröße, gut")]
    [InlineData("sep=;\r\nid;text\r\n1;Größe, gut\r\n")]
    [InlineData("\n id , text \n\n1,\"Größe, gut\"\n")]
    [InlineData("text\nGröße, gut\n")]
    [InlineData("text\n\"Größe, gut\"\n")]
    [InlineData("\"id\nof it\";text\n1;Größe, gut\n")]
    [InlineData("{\"id\":1,\"text\":\"Gr\\u00f6ße, gut\"}\r\n\r\n")]
    public void A_file_is_read_however_it_was_saved(string text)
    {
        Assert.Equal(["Größe, gut"], Prompts(Requests(text, "{text}")));
        Assert.Equal(["Größe, gut"], Prompts(Requests(text.TrimStart('\ufeff'), "{text}", encoding: Encoding.Unicode)));
        Assert.Empty(_warnings);
    }

    [Theory]
    [InlineData("{Preis (€)} {评论}", "3 {a}")]
    [InlineData("""Say {"a": {"b": {a}}} or {} or {yes|no}""", """Say {"a": {"b": 1}} or {} or {yes|no}""")]
    [InlineData("{{a}} {{other}} {a}", "{a} {other} 1")]
    [InlineData("{a_2} {column_5}", "2 x")]
    public void Only_the_names_of_columns_are_replaced(string prompt, string sent) =>
        Assert.Equal([sent], Prompts(Requests("a,Preis (€),评论,a,\n1,3,{a},2,x\n", prompt)));

    [Theory]
    [InlineData("id,text\n1,a\n", "{txet}", "no column {txet}. The columns are {id}, {text}.")]
    [InlineData("id,text\n1,a\n", "Classify", "must name a column")]
    [InlineData("id,text\n1,a\n", null, "must name a column")]
    [InlineData("id,text\n,\n", "{text}", "only a header")]
    [InlineData("", "{text}", "not empty")]
    [InlineData("id,text\n1,a\n2,\"b\n3,c\n", "{text}", "line 3: a quote is not closed")]
    [InlineData("{\"text\":1}\n\n{\"text\":\n", "{text}", "line 3 is not one valid JSON object")]
    [InlineData("{\"text\":\"\\ud83d\"}", "{text}", "line 1 is not one valid JSON object")]
    public void What_cannot_be_sent_is_refused_with_its_cause(string text, string? prompt, string cause) =>
        Assert.Contains(cause, Assert.Throws<ToolException>(() => Requests(text, prompt).Hash()).Message);

    [Fact]
    public void Another_encoding_is_refused_with_its_line()
    {
        var text = $"id,text\n{string.Concat(Enumerable.Repeat("1,a\n", 30_000))}2,Größe\n";
        Assert.Contains("not in UTF-8: line 30002", Refusal(Encoding.Latin1));
        Assert.Contains("line 1 has", Refusal(new UnicodeEncoding(bigEndian: false, byteOrderMark: false), "id,text\n1,a\n"));

        string Refusal(Encoding encoding, string? other = null) =>
            Assert.Throws<ToolException>(() => Requests(other ?? text, "{text}", encoding: encoding)).Message;
    }

    [Fact]
    public void A_batch_has_at_most_50000_rows()
    {
        var text = $"text\n{string.Concat(Enumerable.Repeat("a\n", 50_000))}";
        Assert.Equal(50_000, Requests(text, "{text}").Input.Read().Count());
        Assert.Contains("at most 50,000 rows", Assert.Throws<ToolException>(() => Requests($"{text}a", "{text}").Hash()).Message);
    }

    [Fact]
    public async Task The_users_cells_stay_as_they_were_and_no_answer_overwrites_one()
    {
        var requests = Requests("answer;;answer;error\n=1+1; 007 ;\"a\r\nb\";e\n24\" wide\nx;;;;extra\n", "{answer}");
        Assert.StartsWith("Row 4 has more cells", Assert.Single(_warnings));
        Assert.Equal(
            "\ufeffanswer;;answer;error;;answer_3;error_2\r\n=1+1; 007 ;\"a\r\nb\";e;;A;\r\n\"24\"\" wide\";;;;;B;\r\nx;;;;extra;C;\r\n",
            Encoding.UTF8.GetString(await WriteAsync(requests, "out.csv", "A", "B", "C")));
    }

    [Theory]
    [InlineData("""{"v":"=1+1"}""", "'=1+1,")]
    [InlineData("""{"v":"-3"}""", "'-3,")]
    [InlineData("""{"v":" +A1"}""", "' +A1,")]
    [InlineData("""{"v":"@A1"}""", "'@A1,")]
    [InlineData("""{"v":"\tx"}""", "'\tx,")]
    [InlineData("""{"v":"\rx"}""", "\"'\rx\",")]
    [InlineData("""{"v":-3}""", "-3,")]
    [InlineData("""{"v":["ä"]}""", "\"[\"\"ä\"\"]\",")]
    [InlineData("=oops", ",The answer is not the schema's JSON: =oops")]
    public async Task A_models_text_stays_text_and_its_numbers_stay_numbers(string answer, string cells) =>
        Assert.Equal($"\ufefftext,v,error\r\na,{cells}\r\n", Encoding.UTF8.GetString(
            await WriteAsync(Requests("text\na\n", "{text}", """{"properties":{"v":{}}}"""), "out.csv", answer)));

    [Theory]
    [InlineData("sep=;\nid;text\n1;ä\n", "\ufeffsep=;\r\nid;text;answer;error\r\n1;ä;A;\r\n")]
    [InlineData("id\ttext\n1\tä\n", "\ufeffid\ttext\tanswer\terror\r\n1\tä\tA\t\r\n")]
    public async Task A_table_that_Excel_reads_only_in_UTF16_is_written_so(string text, string written) =>
        Assert.Equal(written, Encoding.Unicode.GetString(await WriteAsync(Requests(text, "{text}"), "out.csv", "A")));

    [Fact]
    public async Task JSON_Lines_keep_their_values_or_become_a_table()
    {
        var requests = Requests("{\"n\":1.50,\"text\":\"ä\"}\n{\"more\":[1]}\n", "{text}");
        Assert.Equal(
            "{\"n\":1.50,\"text\":\"ä\",\"answer\":\"=A\",\"error\":null}\n{\"more\":[1],\"answer\":\"B\",\"error\":null}\n",
            Encoding.UTF8.GetString(await WriteAsync(requests, "out.jsonl", "=A", "B")));
        Assert.Equal(
            "\ufeffn\ttext\tmore\tanswer\terror\r\n1.50\tä\t\t'=A\t\r\n\t\t[1]\tB\t\r\n",
            Encoding.UTF8.GetString(await WriteAsync(requests, "out.tsv", "=A", "B")));
    }

    public void Dispose() => _folder.Dispose();

    private static IEnumerable<string> Prompts(BatchRequests requests) =>
        requests.Input.Read().Select(row => $"{JsonNode.Parse(requests.LineOf(row))!["body"]!["messages"]![0]!["content"]}");

    private BatchRequests Requests(string text, string? prompt, string schema = "null", Encoding? encoding = null)
    {
        var path = Path.Combine(_folder.Path, "in.csv");
        File.WriteAllText(path, text, encoding ?? new UTF8Encoding(false));
        return new(new(path, _warnings.Add), prompt, null, new() { ["json_schema"] = JsonNode.Parse(schema) });
    }

    private async Task<byte[]> WriteAsync(BatchRequests requests, string name, params string[] answers)
    {
        var path = Path.Combine(_folder.Path, name);
        await new ResultFile(path, requests).WriteAsync(requests.Input.Read().Zip(answers.Select(ResultOf)).ToAsyncEnumerable());
        return File.ReadAllBytes(path);

        static JsonNode? ResultOf(string answer) => JsonNode.Parse($$"""
            {"response": {"status_code": 200,
                "body": {"choices": [{"message": {"content": {{JsonValue.Create(answer).ToJsonString()}} } }] } } }
            """);
    }
}
