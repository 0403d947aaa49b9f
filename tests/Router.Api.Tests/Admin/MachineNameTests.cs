using System.Net.Http.Json;
using System.Text.Json;

namespace Router.Api.Tests.Admin;

public sealed class MachineNameTests
{
    [Theory, InlineData("/v1/models", "data", "id", "mesh"), InlineData("/api/tags", "models", "name", "mesh:latest")]
    public async Task A_stored_machine_that_is_named_mesh_puts_no_name_twice_in_a_list(string path, string list, string field, string name)
    {
        var toys = new ScriptedWorkers();
        toys.PutToy("alpha", 1);
        toys.PutToy("mesh", 2);
        toys.Join(new JoinedReplica("mesh", IsOwn: true));
        await using var router = await RouterHost.StartToysAsync(toys);
        Assert.Contains(router.Directory.List(), expert => expert.Id.Value == "mesh");
        var listed = (await router.Client.GetFromJsonAsync<JsonElement>(path)).GetProperty(list).EnumerateArray();
        Assert.Single(listed, model => model.GetProperty(field).GetString() == name);
    }
}
