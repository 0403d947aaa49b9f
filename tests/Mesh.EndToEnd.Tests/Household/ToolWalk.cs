using System.Text.Json.Nodes;
using Mesh.Testing.Npm;
using Mesh.Testing.Servers;
using Xunit.Abstractions;

namespace Mesh.EndToEnd.Tests.Household;

/// <summary>A real model, the real <c>server-everything</c> and the <c>mesh</c> command. The models cannot choose a tool, so the call is forced.</summary>
[Trait("Suite", "Full")]
public sealed class ToolWalk(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Packages = """{"private": true, "dependencies": {"@modelcontextprotocol/server-everything": "2026.8.31"}}""";

    private readonly HomeComputer _desk = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _desk.DisposeAsync();

    [SkippableTheory, InlineData("chats"), InlineData("calls"), InlineData("reasons")]
    public async Task A_server_that_is_added_to_a_running_mesh_is_called_and_each_round_reads_only_its_new_tokens(string model)
    {
        var (packages, missing) = await NpmPackages.FindAsync(Packages);
        Skip.If(packages is null, missing);
        await _desk.Start("serve", ServerModels.FileOf(model)).SaysAsync("The mesh is up");
        await _desk.AnswersAsync("mesh", "^200");
        var script = Path.Combine(packages.Folder, "node_modules", "@modelcontextprotocol", "server-everything", "dist", "index.js");
        await _desk.RunAsync("mcp", "add", "everything", "--", NpmPackages.Node, script);

        var asked = await AskAsync(new() { ["input"] = string.Join(' ', Enumerable.Range(0, 150)), ["tool_choice"] = "required" });
        var request = asked["output"]!.AsArray()[^1]!;
        var approval = new JsonObject { ["type"] = "mcp_approval_response", ["approval_request_id"] = $"{request["id"]}", ["approve"] = true };
        var done = await AskAsync(new() { ["input"] = new JsonArray(approval), ["previous_response_id"] = $"{asked["id"]}", ["max_output_tokens"] = 16 });

        Assert.Contains("MCP logo", $"{done["output"]![0]!["output"]}");
        Assert.Equal("external", $"{done["mesh"]!["label"]}");
        Assert.InRange((int)done["usage"]!["input_tokens_details"]!["cached_tokens"]!, 0.9 * (int)asked["usage"]!["input_tokens"]!, int.MaxValue);
        await _desk.PrintsAsync("in tools(.|\n)*T tools", "requests");
        await _desk.PrintsAsync(@"tools +\d", "why", $"{done["id"]}");
    }

    private async Task<JsonNode> AskAsync(JsonObject body)
    {
        body["tools"] = JsonNode.Parse("""[{"type": "mcp", "server_label": "everything", "allowed_tools": ["get-tiny-image"]}]""");
        (body["temperature"], body["parallel_tool_calls"]) = (0, false);
        var answer = await _desk.AskAsync("/v1/responses", body);
        output.WriteLine(answer);
        Assert.StartsWith("200 mesh ", answer);
        return JsonNode.Parse(answer["200 mesh ".Length..])!;
    }
}
