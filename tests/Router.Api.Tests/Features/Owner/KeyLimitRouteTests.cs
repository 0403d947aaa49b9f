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

    [Fact]
    public async Task Each_key_of_a_user_shows_and_sets_the_budget_that_holds_also_after_a_join()
    {
        var session = owned.NewSession();
        await owned.SendAsync(Add, new { name = "cleo", tokens_per_day = 90_000, expires = "2999-01-01" }, session);
        await owned.SendAsync(Add, new { name = "cleos-phone", user = "cleo", tokens_per_day = 70 }, session);
        await owned.SendAsync(Add, new { name = "dan", tokens_per_day = 20 }, session);
        Assert.Equal([70, 70, 20], await BudgetsAsync());
        Assert.Single(owned.Keys.List().Where(key => key.Name.StartsWith("cleo", StringComparison.Ordinal)).DistinctBy(key => key.Limits.Expires));
        Assert.Equal(200, await owned.StatusAsync("POST /mesh/users/dan/join", new { into = "cleo" }, session));
        Assert.Equal([20, 20, 20], await BudgetsAsync());
        Assert.Equal(204, await owned.StatusAsync("PUT /mesh/owner/keys/limits?name=cleo", new { tokens_per_day = 500 }, session));
        Assert.Equal([500, 500, 500], await BudgetsAsync());

        async Task<List<int>> BudgetsAsync() =>
        [
            .. from key in (await owned.SendAsync("GET /mesh/owner/keys", null, session)).Body.GetProperty("data").EnumerateArray()
               where $"{key.GetProperty("name")}" is "cleo" or "cleos-phone" or "dan"
               select key.GetProperty("tokens_per_day").GetInt32(),
        ];
    }

    [Theory, InlineData("'models': []"), InlineData("'models': ['']"), InlineData("'tokens_per_day': 0"), InlineData("'expires': '2001-01-01'")]
    [InlineData("'role': 'admin', 'tokens_per_day': 9")]
    public async Task A_wrong_limit_makes_no_key(string fields)
    {
        Assert.Equal(400, await owned.StatusAsync(Add, JsonElement.Parse($"{{'name': 'ben', {fields}}}".Replace('\'', '"')), owned.NewSession()));
        Assert.DoesNotContain(owned.Keys.List(), key => key.Name == "ben");
    }
}
