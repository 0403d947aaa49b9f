using System.Text.Json;

namespace Router.Api.Tests.Features.Owner;

public sealed class KeyLimitRouteTests(OwnedRouter owned) : IClassFixture<OwnedRouter>
{
    private const string Add = "POST /mesh/owner/keys", Limit = "PUT /mesh/owner/keys/limits?name=ann";

    [Fact]
    public async Task The_owner_sets_lists_and_lifts_limits_and_nobody_else_can()
    {
        var session = owned.NewSession();
        var made = await owned.SendAsync(Add, JsonElement.Parse("""{"name":"ann","models":["alpha"],"tokens_per_day":500,"expires":"2999-01-01"}"""), session);
        var key = $"x-api-key: {made.Body.GetProperty("key")}";
        Assert.Contains("""
            "models":["alpha"],"tokens_per_day":500,"expires":"2999-01-01T23:59:59Z","expired":false
            """, $"{(await owned.SendAsync("GET /mesh/owner/keys", null, session)).Body}");
        Assert.Equal(403, await owned.StatusAsync(Limit, new { }, key));
        Assert.Equal(403, await owned.StatusAsync(Limit, new { }, $"x-api-key: {owned.AdminKey}"));
        Assert.Equal(400, await owned.StatusAsync(Limit, new { tokens = 5 }, session));
        Assert.Equal(404, await owned.StatusAsync("GET /v1/models/beta", null, key));
        Assert.Equal(204, await owned.StatusAsync(Limit, new { }, session));
        Assert.Equal(200, await owned.StatusAsync("GET /v1/models/beta", null, key));
    }

    [Theory, InlineData("'models': []"), InlineData("'models': ['']"), InlineData("'tokens_per_day': 0"), InlineData("'expires': '2001-01-01'")]
    [InlineData("'role': 'admin', 'tokens_per_day': 9")]
    public async Task A_wrong_limit_makes_no_key(string fields)
    {
        Assert.Equal(400, await owned.StatusAsync(Add, JsonElement.Parse($"{{'name': 'ben', {fields}}}".Replace('\'', '"')), owned.NewSession()));
        Assert.DoesNotContain(owned.Keys.List(), key => key.Name == "ben");
    }
}
