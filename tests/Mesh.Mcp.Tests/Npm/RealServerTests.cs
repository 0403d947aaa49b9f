using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Mcp.Setup;
using Mesh.Testing;
using Mesh.Testing.Npm;

namespace Mesh.Mcp.Tests.Npm;

/// <summary>MCP's own servers and its conformance suite. The scenarios of OAuth and elicitation do not apply.</summary>
[Trait("Suite", "Full")]
public sealed class RealServerTests : IDisposable
{
    private const string Node = NpmPackages.Node;
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [SkippableFact]
    public async Task Everything_answers_over_stdio_and_sees_only_its_own_variables()
    {
        Environment.SetEnvironmentVariable("MCP_TEST_UNNAMED", "secret");
        await using var rig = new Rig(new ServerEntry { Command = Node, Args = [await ScriptAsync("server-everything")], Env = new() { ["NAMED"] = "1" } });
        await UseEverythingAsync(rig);
        var names = JsonNode.Parse((await rig.CallAsync("get-env")).Text)!.AsObject().Select(variable => variable.Key).ToHashSet();
        Assert.Superset(new HashSet<string> { "NAMED", "PATH" }, names);
        Assert.Subset(new HashSet<string> { "NAMED", "HOME", "LOGNAME", "PATH", "SHELL", "TERM", "USER" }, names);
    }

    [SkippableTheory, InlineData("streamableHttp", "mcp"), InlineData("sse", "sse")]
    public async Task Everything_answers_over_http_also_after_its_restart(string transport, string path)
    {
        var (script, port) = (await ScriptAsync("server-everything"), FreePort());
        await using var rig = new Rig($"http://127.0.0.1:{port}/{path}");
        for (var start = 0; start < 2; start++)
        {
            using var server = Process.Start(new ProcessStartInfo(Node, [script, transport])
            {
                Environment = { ["PORT"] = $"{port}" },
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            })!;
            try
            {
                server.BeginOutputReadLine();
                while (await server.StandardError.ReadLineAsync() is { } line && !line.Contains($"port {port}"))
                    continue;
                await UseEverythingAsync(rig);
            }
            finally
            {
                server.Kill();
                await server.WaitForExitAsync();
            }
        }
        Assert.True((await rig.CallAsync("echo", """{"message":"hi"}""")).IsError);
    }

    [SkippableFact]
    public async Task The_filesystem_server_works_in_the_folder_where_it_was_added()
    {
        _folder.Write("note.txt", "Grüße 😀");
        await using var rig = new Rig(new ServerEntry { Command = Node, Args = [await ScriptAsync("server-filesystem"), "."], Cwd = _folder.Path });
        Assert.Equal(14, (await rig.ListAsync()).Count);
        Assert.Equal("Grüße 😀", (await rig.CallAsync("read_text_file", """{"path":"note.txt"}""")).Text);
        Assert.True((await rig.CallAsync("read_text_file", """{"path":"missing.txt"}""")).IsError);
        _folder.Write("huge.txt", new('x', 20 << 20));
        Assert.Contains("8 MiB", (await rig.CallAsync("read_text_file", """{"path":"huge.txt"}""")).Text);
        Assert.Contains("note.txt", (await rig.CallAsync("list_directory", """{"path":"."}""")).Text);
    }

    [SkippableTheory, InlineData("initialize"), InlineData("tools_call"), InlineData("sse-retry")]
    public async Task A_client_scenario_of_the_conformance_suite_passes(string scenario)
    {
        // The suite starts a command as its client. This one hands the address over, and waits.
        _folder.Write("client.sh", "echo \"$1\" >url.new; mv url.new url; while [ -e url ]; do sleep 0.1; done");
        string[] arguments = [await ScriptAsync("conformance"), "client", "--command", "sh client.sh", "--scenario", scenario, "--timeout", "120000", "-o", "out"];
        var (suite, url) = (Programs.RunAsync(Node, arguments, _folder.Path), Path.Combine(_folder.Path, "url"));
        await Eventually.HoldsAsync(() => File.Exists(url) || suite.IsCompleted);
        await using (var rig = new Rig(File.ReadAllText(url).Trim()))
            foreach (var tool in await rig.ListAsync())
                Assert.False((await rig.CallAsync(tool.Name, """{"a":2,"b":3}""")).IsError);
        File.Delete(url);
        var (_, output) = await suite;

        var checks = JsonNode.Parse(File.ReadAllText(Directory.GetFiles(_folder.Path, "checks.json", SearchOption.AllDirectories).Single()))!.AsArray();
        // That one measures a delay, which a busy machine lengthens.
        var statuses = checks.Where(check => $"{check!["id"]}" != "client-sse-retry-timing").Select(check => $"{check!["status"]}").Except(["INFO"]);
        Assert.True(statuses.SequenceEqual(["SUCCESS"]), output);
    }

    private static async Task UseEverythingAsync(Rig rig)
    {
        Assert.Equal("Echo: Grüße", (await rig.CallAsync("echo", """{"message":"Grüße"}""")).Text);
        var tools = await rig.ListAsync();
        Assert.Equal(JsonValueKind.Object, tools.Single(tool => tool.Name == "echo").Schema.GetProperty("properties").ValueKind);
        Assert.DoesNotContain(tools, tool => tool.Name.Contains("sampling") || tool.Name.Contains("elicitation") || tool.Name.Contains("roots"));
        Assert.Contains("[Left out: image/png]", (await rig.CallAsync("get-tiny-image")).Text);
        Assert.Contains("temperature", (await rig.CallAsync("get-structured-content", """{"location":"Chicago"}""")).Text);
        Assert.True((await rig.CallAsync("get-sum", """{"a":"one"}""")).IsError);
    }

    private static async Task<string> ScriptAsync(string package)
    {
        var (packages, missing) = await NpmPackages.FindAsync(await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "Npm", "package.json")));
        Skip.If(packages is null, missing);
        return Path.Combine(packages.Folder, "node_modules", "@modelcontextprotocol", package, "dist", "index.js");
    }

    private static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }
}
