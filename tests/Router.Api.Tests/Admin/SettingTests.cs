using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Ensemble;

namespace Router.Api.Tests.Admin;

/// <summary>Whatever has a <see cref="SettingAttribute"/> is read, shown, described and offered.</summary>
public sealed class SettingTests
{
    private const string Wrong = "[]";   // right for no setting

    [Fact]
    public async Task A_description_is_all_that_a_setting_takes()
    {
        await using var router = await RouterHost.SharedAsync();
        var status = (await router.Client.GetFromJsonAsync<JsonElement>("/mesh/status")).GetProperty("ensemble");
        var schemas = (await router.Client.GetFromJsonAsync<JsonElement>("/openapi/v1.json")).GetProperty("components").GetProperty("schemas");
        var (ofRequests, ofStatus) = (schemas.GetProperty("MeshRequest").GetProperty("properties"), schemas.GetProperty("EnsembleOptions").GetProperty("properties"));
        var form = await router.Client.GetStringAsync("/console/governance/settings.js");
        foreach (var setting in EnsembleSetting.All)
        {
            Assert.True(status.TryGetProperty(setting.Name, out _), $"The status has no {setting.Name}.");
            Assert.Equal(setting.Help, ofStatus.GetProperty(setting.Name).GetProperty("description").GetString());
            Assert.Equal(setting.Scope != SettingScope.Router, ofRequests.TryGetProperty(setting.Name, out _));
            Assert.Equal(setting.Scope == SettingScope.Governed, form.Contains($"\"id\":\"{setting.Name}\""));
            using var answer = await router.Client.PostAsJsonAsync("/v1/completions", new { model = "mesh", prompt = "Hi", max_tokens = 1, mesh = new Dictionary<string, JsonElement> { [setting.Name] = JsonElement.Parse(Wrong) } });
            Assert.Equal(setting.Scope == SettingScope.Router ? HttpStatusCode.OK : HttpStatusCode.BadRequest, answer.StatusCode);
        }
    }
}
