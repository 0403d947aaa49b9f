using Mesh.Governance.Acts;
using Mesh.Governance.Http.Hosting;
using Mesh.Ledger.Signing;
using Mesh.Platform.Paths;
using Mesh.Tool.Tests.Governance;
using Microsoft.Extensions.Time.Testing;
using Router.Api.Http.Security;
using Router.Api.Tests.Doors;

namespace Router.Api.Tests.Features.Owner;

public sealed class SessionTests(OwnedRouter mesh) : IClassFixture<OwnedRouter>
{
    private const string SignIn = "POST /mesh/owner/session", Sign = "POST /mesh/owner/signatures";
    private const string ListKeys = "GET /mesh/owner/keys", AddKey = "POST /mesh/owner/keys";

    [Fact]
    public async Task A_link_works_once_and_its_session_until_the_sign_out()
    {
        var link = mesh.NewLink();
        var tries = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => mesh.SendAsync(SignIn, new { link })));
        Assert.Equal(7, tries.Count(answer => answer.Status == 403));
        var session = $"{OwnerSessions.Header}: {tries.Single(answer => answer.Status == 200).Body.GetProperty("secret")}";
        Assert.Equal(200, await mesh.StatusAsync("GET /mesh/observations", null, session));
        Assert.Equal(204, await mesh.StatusAsync("DELETE /mesh/owner/session", null, session));
        Assert.Equal(401, await mesh.StatusAsync("GET /mesh/observations", null, session));
    }

    [Fact]
    public async Task Links_and_sessions_expire()
    {
        var link = OwnerSecrets.Links(mesh.Data, Ago(OwnerSecrets.LinkLifetime)).Add(mesh.Ada);
        Assert.Equal(403, await mesh.StatusAsync(SignIn, new { link }));
        Assert.Equal(200, await mesh.StatusAsync(ListKeys, null, mesh.NewSession(Ago(TimeSpan.FromDays(6)))));
        Assert.Equal(401, await mesh.StatusAsync(ListKeys, null, mesh.NewSession(Ago(OwnerSecrets.SessionLifetime))));

        static FakeTimeProvider Ago(TimeSpan span) => new(DateTimeOffset.UtcNow - span);
    }

    [Fact]
    public async Task Only_the_admins_key_makes_a_link_and_a_link_is_no_session()
    {
        using var other = SigningKey.Create("ada");
        foreach (var link in new[] { OwnerSecrets.Links(mesh.Data, TimeProvider.System).Add(other), mesh.NewSession().Split(' ')[1], "../x" })
            Assert.Equal(403, await mesh.StatusAsync(SignIn, new { link }));
        Assert.Equal(401, await mesh.StatusAsync(ListKeys, null, $"{OwnerSessions.Header}: {mesh.NewLink()}"));
    }

    [Theory]
    [InlineData($"Origin: {OwnedRouter.AllowedOrigin}"), InlineData("Origin: null"), InlineData("Host: rebound.example")]
    [InlineData("X-Forwarded-For: 192.0.2.7"), InlineData("X-Forwarded-Prefix: /llm"), InlineData("Via: 1.1 proxy")]
    public async Task Another_page_host_name_or_proxy_can_use_neither_a_link_nor_a_session(string header)
    {
        var (link, session, key) = (mesh.NewLink(), mesh.NewSession(), $"x-api-key: {mesh.AdminKey}");
        Assert.Equal(403, await mesh.StatusAsync(SignIn, new { link }, header, key));
        Assert.Equal(403, await mesh.StatusAsync(ListKeys, null, header, key, session));
        Assert.Equal(401, await mesh.StatusAsync("GET /v1/models", null, header, session));
        Assert.Equal(200, await mesh.StatusAsync(SignIn, new { link }));
    }

    [Theory, InlineData(Sign), InlineData(ListKeys), InlineData(AddKey), InlineData("DELETE /mesh/owner/keys?name=phone")]
    public async Task No_API_key_opens_the_owners_routes(string route)
    {
        Assert.Equal(401, await mesh.StatusAsync(route, new { }));
        Assert.Equal(403, await mesh.StatusAsync(route, new { }, $"x-api-key: {mesh.UserKey}"));
        Assert.Equal(403, await mesh.StatusAsync(route, new { }, $"x-api-key: {mesh.AdminKey}"));
    }

    [Fact]
    public async Task Without_API_keys_a_local_program_is_still_no_owner()
    {
        await using var router = await RouterHost.SharedAsync();
        using var response = await router.Client.GetAsync("/mesh/owner/keys");
        Assert.Contains("owner_required", await response.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task A_door_gains_nothing_from_a_session_and_mesh_open_only_opens_its_page()
    {
        var before = mesh.Router.Node.Configuration!;
        await using var line = await DoorLine.StartAsync(mesh.Router);
        mesh.Router.Node.Configuration = line.Node.Configuration = line.Node.Configuration! with { Members = before.Members };
        line.Client.DefaultRequestHeaders.Add(OwnerSessions.Header, mesh.NewSession().Split(' ')[1]);
        using var keys = await line.Client.GetAsync("/mesh/owner/keys");
        Assert.Contains("not_through_door", await keys.Content.ReadAsStringAsync());
        using var ratings = await line.Client.GetAsync("/mesh/learning/feedback?all=true");
        Assert.Contains("admin_required", await ratings.Content.ReadAsStringAsync());
        var ran = await new CommandLine("", line.Data).RunAsync("open");
        Assert.Equal((0, $"{line.Client.BaseAddress}"), (ran.Code, ran.Line));
        Assert.Contains("has joined a mesh", ran.Error);
    }

    [Fact]
    public async Task A_mesh_with_its_own_genesis_has_no_owner()
    {
        using var own = new OwnedRouter { HasOwnGenesis = true };
        await own.InitializeAsync();
        await using var router = own.Router;
        Assert.False((await own.SendAsync("GET /mesh/owner", null)).Body.GetProperty("development").GetBoolean());
        Assert.Equal(403, await own.StatusAsync(SignIn, new { link = own.NewLink() }));
        Assert.Equal(401, await own.StatusAsync(ListKeys, null, own.NewSession()));

        await using var held = File.Open(DataLock.In(own.Data), FileMode.Create, FileAccess.ReadWrite, FileShare.None);
        RouterAddress.Write(own.Data, $"{router.Address}");
        var ran = await new CommandLine("", own.Data).RunAsync("open");
        Assert.Equal((0, $"{router.Address}"), (ran.Code, ran.Line));
        Assert.Contains("keeps its own rules", ran.Error);
    }

    [Fact]
    public async Task The_router_signs_only_acts_without_secrets_and_only_with_members_keys()
    {
        var session = mesh.NewSession();
        var signed = await mesh.SendAsync(Sign, new { text = Halt("A test"), member = "ada" }, session);
        Assert.True(SignedNote.Parse(signed.Body.GetProperty("note").GetString()!).IsSignedBy(mesh.Ada.Verifier));
        foreach (var text in new[] { "mesh-owner-session/v1\nab\n9999999999\n", "mesh-halt/v1\n{}\n", Halt(session) })
            Assert.Equal(400, await mesh.StatusAsync(Sign, new { text, member = "ada" }, session));
        foreach (var member in (string[])["ben", "../members/ada"])
            Assert.Equal(400, await mesh.StatusAsync(Sign, new { text = Halt("A test"), member }, session));

        static string Halt(string reason) => SignedAct.TextOf(new HaltOrder("dev", "ada", reason, 1, new('a', 16)));
    }

    [Fact]
    public async Task A_key_works_as_soon_as_it_is_made_and_until_it_is_revoked()
    {
        var session = mesh.NewSession();
        var key = $"x-api-key: {(await mesh.SendAsync(AddKey, new { name = "ann" }, session)).Body.GetProperty("key")}";
        Assert.Equal(200, await mesh.StatusAsync("GET /v1/models", null, key));
        Assert.Equal(403, await mesh.StatusAsync("GET /mesh/observations", null, key));
        foreach (var name in new[] { "ann", "two words", "a\nb", "", mesh.UserKey })
            Assert.Equal(400, await mesh.StatusAsync(AddKey, new { name }, session));
        Assert.Equal(204, await mesh.StatusAsync("DELETE /mesh/owner/keys?name=ann", null, session));
        Assert.Equal(401, await mesh.StatusAsync("GET /v1/models", null, key));
        Assert.Equal(404, await mesh.StatusAsync("DELETE /mesh/owner/keys?name=ann", null, session));
    }

    [Fact]
    public async Task The_owner_sees_the_memories_of_a_key_only_with_that_key()
    {
        var (session, key) = (mesh.NewSession(), $"x-api-key: {mesh.UserKey}");
        await mesh.SendAsync("POST /mesh/memories", new { question = "Where is my diary?", correction = "Under the bed." }, key);
        Assert.Equal(0, (await mesh.SendAsync("GET /mesh/memories", null, session)).Body.GetProperty("total").GetInt32());
        Assert.Equal(1, (await mesh.SendAsync("GET /mesh/memories", null, session, key)).Body.GetProperty("total").GetInt32());
    }
}
