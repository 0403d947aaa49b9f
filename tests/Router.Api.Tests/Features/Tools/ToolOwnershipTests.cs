using Mesh.Features.Tools.Loop;
using Mesh.Features.Tools.Servers;
using Mesh.Governance.Configurations;
using Mesh.Governance.Operations;
using Mesh.Mcp;
using Mesh.Mcp.Setup;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.Commands;
using static Router.Api.Tests.Features.Tools.ToolMesh;

namespace Router.Api.Tests.Features.Tools;

/// <summary>Whose a session is, and for which server a grant or an approval holds. The server <c>docs</c> is in <c>mcp.json</c>.</summary>
[Trait("Suite", "Full")]
public sealed class ToolOwnershipTests : IAsyncLifetime, IDisposable
{
    private const string Docs = "'type':'mcp','server_label':'docs'";
    private readonly ToolMesh _mesh = new();

    private SetupFile Setup => new(_mesh.Data);

    private string Id => _mesh.Router.Services.GetRequiredService<IToolServers>().IdOf("docs")!;

    public async Task InitializeAsync()
    {
        await _mesh.InitializeAsync();
        await WaitForNoteAsync();
        Setup.Change(setup => setup.Servers["docs"] = new() { Url = _mesh.Server.Url, Allow = ["read"], Salt = "first" });
    }

    public Task DisposeAsync() => _mesh.DisposeAsync();

    public void Dispose() => _mesh.Dispose();

    [Fact]
    public async Task Each_user_has_a_session_which_their_deletion_ends()
    {
        Grant(Id);
        foreach (var key in new[] { _mesh.Admin, _mesh.User, _mesh.Admin, _mesh.User })
            Assert.Equal("lake has herons", (await AskAsync("'CALL docs__read lake;'", key: key))["output.1.output"]);
        Assert.Equal(2, _mesh.Server.CountOf("initialize"));

        using var delete = new HttpRequestMessage(HttpMethod.Delete, "/mesh/users/user") { Headers = { { "x-api-key", _mesh.Admin } } };
        (await _mesh.Router.Client.SendAsync(delete)).EnsureSuccessStatusCode();
        foreach (var key in new[] { _mesh.Admin, _mesh.User })
            await AskAsync("'CALL docs__read lake;'", key: key);
        Assert.Equal(3, _mesh.Server.CountOf("initialize"));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task The_model_and_the_client_are_told_once_of_a_lost_session(bool byRestart)
    {
        const string Next = "{'role':'user','content':'CALL docs__read pond;'}";
        var first = await AskAsync("'CALL docs__read lake;'");
        if (byRestart)
            await _mesh.RestartAsync();
        else
            _mesh.Server.ForgetSessions();

        // After a restart, only the conversation knows of the earlier call.
        var input = byRestart ? $"[{{'role':'user','content':'Hi'}},{first.Inside("output")},{Next}]" : $"[{Next}]";
        var (told, later) = (await AskAsync(input), await AskAsync(input));

        Assert.Contains(CallRunner.NewSession, _mesh.Prompts.ElementAt(3));
        Assert.Contains("had ended", told["mesh.tool_warnings"]);
        Assert.DoesNotContain("new session", later.Text);
    }

    [Fact]
    public async Task A_server_that_takes_the_name_gets_no_grant_no_allowed_tool_and_no_approval()
    {
        var old = Id;
        Grant(old);
        var asked = await AskAsync("'CALL docs__write poem;'");
        Setup.Change(setup => setup.Servers["docs"] = setup.Servers["docs"] with { Headers = new() { ["Authorization"] = "rotated" } });
        Assert.True(await IsOfferedAsync());

        File.WriteAllText(Setup.Path, File.ReadAllText(Setup.Path).Replace("/mcp", "/taxes"));

        Assert.False(await IsOfferedAsync());
        var approval = $"[{{'type':'mcp_approval_response','approval_request_id':'{asked["output.1.id"]}','approve':true}}]";
        Assert.Equal("approval_not_found", (await AskAsync($"{approval},'previous_response_id':'{asked["id"]}'"))["error.code"]);
        foreach (var server in new[] { Docs, $"{Docs},'require_approval':'never','server_id':'{old}'" })
            Assert.Equal("mcp_approval_request", (await AskAsync("'CALL docs__read lake;'", server))["output.1.type"]);
        Assert.Empty(_mesh.Server.Calls);
    }

    [Fact]
    public async Task What_release_1_1_stored_holds_for_the_server_of_the_first_start_and_for_no_later_one()
    {
        var released = $$"""{ "mcpServers": { "docs": { "url": "{{_mesh.Server.Url}}", "allow": ["read"] } } }""";
        File.Delete(Path.Combine(_mesh.Data, FirstServers.FileName));
        await RestartWithAsync(released);
        Assert.Equal("lake has herons", (await AskAsync("'CALL docs__read lake;'", key: _mesh.User))["output.1.output"]);

        await RestartWithAsync(File.ReadAllText(Setup.Path).Replace("/mcp", "/taxes"));
        Assert.Equal((false, false), (await IsOfferedAsync(), Setup.Read().Servers["docs"].Allows("read")));
        await RestartWithAsync(released.Replace("/mcp", "/taxes"));
        Assert.False(await IsOfferedAsync());

        async Task RestartWithAsync(string json)
        {
            File.WriteAllText(Setup.Path, json);
            await _mesh.RestartAsync();
            await WaitForNoteAsync();
            Grant(null);
        }
    }

    private async Task WaitForNoteAsync() =>
        Assert.True(await _mesh.Router.Services.GetRequiredService<FirstServers>().RunRoundAsync(TimeSpan.FromMinutes(2), default));

    private void Grant(string? id) =>
        _mesh.Router.Node.Configuration = Change.Of(new GrantTools("docs", [ToolGrants.Everybody], id), ChatToolTests.ToolRouter.Governed).After;

    private async Task<bool> IsOfferedAsync() => (await _mesh.GetAsync("/mesh/tools", _mesh.User))["servers"]!.AsArray().Count > 0;

    private Task<Answer> AskAsync(string input, string server = Docs, string? key = null) =>
        _mesh.PostAsync(Responses, $"'input':{input},'tools':[{{{server}}}]", key);
}
