using Mesh.Hosting.Starting;
using Microsoft.Extensions.Configuration;

namespace Mesh.Hosting.Tests.Starting;

public sealed class MeshSettingsTests
{
    /// <summary>The services run in other folders.</summary>
    [Theory]
    [InlineData("ApiKeysFile"), InlineData("GateFile"), InlineData("Governance:Genesis"), InlineData("Governance:MemberKeys"), InlineData("Governance:Service:ApiKeyFile"), InlineData("SelfPrompt:KeyFile"), InlineData("SelfPrompt:ApiKeyFile")]
    public void Paths_are_those_of_this_process(string setting)
    {
        var name = "Mesh__" + setting.Replace(":", "__");
        Assert.Equal(Path.GetFullPath("own/place"), Passed(new() { [$"Mesh:{setting}"] = "own/place" })[name]);
        Assert.DoesNotContain("own/place", Passed([]).GetValueOrDefault(name) ?? "");
    }

    [Fact]
    public void An_old_name_stops_the_start() => Assert.Contains(
        "is now called Mesh__Inference__PromptCacheFolder",
        Assert.Throws<StartException>(() => Passed(new() { ["Mesh:Inference:AnchorsFolder"] = "old" })).Message);

    [Fact]
    public void The_key_of_another_model_is_handed_to_no_service_but_the_one_that_asks_it()
    {
        Dictionary<string, string?> given = new() { ["Mesh:SelfPrompt:ApiKey"] = "sk-of-another" };
        Assert.DoesNotContain("sk-of-another", Passed(given).Values);
        Assert.Equal("sk-of-another", MeshSettings.Read(new ConfigurationBuilder().AddInMemoryCollection(given).Build(), Path.GetTempPath()).ApiKeyOfModel);
    }

    [Fact]
    public void A_companys_sign_in_gives_the_services_a_file_for_their_keys_but_not_the_clients_secret()
    {
        var passed = Passed(new() { ["Mesh:Oidc:Authority"] = "https://id.example", ["Mesh:Oidc:ClientSecret"] = "hidden" });
        Assert.Equal(("https://id.example", Path.Combine(passed["Mesh__Data"], "api-keys")), (passed["Mesh__Oidc__Authority"], passed["Mesh__ApiKeysFile"]));
        Assert.DoesNotContain("hidden", passed.Values);
    }

    [Fact]
    public void The_headers_of_MCP_servers_are_kept_for_the_router()
    {
        Dictionary<string, string?> given = new() { ["Mesh:Tools:Servers:wiki:Headers:X-Key"] = "hidden" };
        Assert.DoesNotContain("hidden", Passed(given).Values);
        var settings = MeshSettings.Read(new ConfigurationBuilder().AddInMemoryCollection(given).Build(), Path.GetTempPath());
        Assert.Equal("hidden", settings.Tools["Mesh__Tools__Servers__wiki__Headers__X-Key"]);
    }

    [Theory, InlineData("home.example:9443", "home.example:9444"), InlineData("home.example", "home.example"), InlineData("[2001:db8::1]", "[2001:db8::1]")]
    public void The_second_gateway_is_dialled_at_the_next_port(string host, string second)
    {
        var passed = Passed(new() { ["Mesh:Gateway:Host"] = host }, worker: 1);
        Assert.Equal((second, "8444"), (passed["Mesh__Gateway__Host"], passed["Mesh__Gateway__Port"]));
    }

    private static Dictionary<string, string> Passed(Dictionary<string, string?> given, int worker = 0) =>
        MeshSettings.Read(new ConfigurationBuilder().AddInMemoryCollection(given).Build(), Path.GetTempPath()).VariablesOf("worker", worker);
}
