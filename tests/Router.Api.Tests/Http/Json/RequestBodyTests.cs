using System.Text;
using Mesh.Contracts.Requests;
using Microsoft.AspNetCore.Http;
using Router.Api.Http.Json;

namespace Router.Api.Tests.Http.Json;

public sealed class RequestBodyTests
{
    [Theory]
    [InlineData(" \n", "it is empty.")]
    [InlineData("{\"a\":1,", "line 1, column 8: it ends before the JSON is complete.")]
    [InlineData("{\r\n \"é\": True}", "line 2, column 7: 'T' is not expected here.")]
    [InlineData("{\"a\":nope, \"key\":\"secret\"}", "line 1, column 7: 'o' is not expected here.")]
    [InlineData("{\"a\":1,\n}", "line 2, column 1: a comma is not allowed before '}'.")]
    [InlineData("'{a:1}'", "line 1, column 1: names and strings need plain double quotes.")]
    [InlineData("{\"a\":1 // one\n}", "line 1, column 8: comments are not allowed.")]
    [InlineData("{\"a\":\"C:\\Users\"}", @"line 1, column 10: this is not a JSON escape. Write a backslash as \\.")]
    [InlineData("{\"a\":\"b\nc\"}", @"line 1, column 8: a line break or control character is not allowed here. In a string, write it as an escape, such as \n.")]
    [InlineData("{\u00A0}", "line 1, column 2: the character U+00A0 is not expected here.")]
    [InlineData("{}{}", "line 1, column 3: '{' is not expected here.")]
    public async Task A_body_that_is_no_JSON_is_told_where_and_why(string body, string reason) =>
        Assert.Equal($"We could not parse the JSON body of your request: {reason}", await RefusalAsync(Encoding.UTF8.GetBytes(body)));

    [Fact]
    public async Task Deep_nesting_is_told_the_limit() =>
        Assert.EndsWith("column 49: objects and arrays are nested too deeply. The limit is 48 levels.", await RefusalAsync(Encoding.UTF8.GetBytes(new string('[', 60))));

    [Fact]
    public async Task A_byte_order_mark_is_skipped_and_UTF_16_is_named()
    {
        using var document = await RequestBody.ReadAsync(Request([.. Encoding.UTF8.Preamble, .. "{}"u8]), default);
        Assert.EndsWith("it is not UTF-8.", await RefusalAsync([.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes("{}")]));
    }

    [Fact]
    public async Task A_body_that_the_framework_reads_is_told_line_and_column_too()
    {
        var fault = await Assert.ThrowsAsync<System.Text.Json.JsonException>(async () => await Request([.. "{\n \"a\": x}"u8]).ReadFromJsonAsync<Dictionary<string, int>>());
        Assert.Equal("The body is not valid JSON at line 2, column 7.", ServiceDefaults.BadRequests.Describe(new("", fault)));
    }

    private static async Task<string> RefusalAsync(byte[] body) => (await Assert.ThrowsAsync<ApiException>(() => RequestBody.ReadAsync(Request(body), default))).Message;

    private static HttpRequest Request(byte[] body) => new DefaultHttpContext { Request = { ContentType = "application/json", Body = new MemoryStream(body) } }.Request;
}
