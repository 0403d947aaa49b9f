using System.Net;
using System.Net.Http.Json;
using System.Security.Cryptography;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Governance;
using Mesh.Governance.Operations;
using Mesh.Testing;
using Router.Api.Tests.Features.Governance;

namespace Router.Api.Tests.Protocols.Ollama;

public sealed class OllamaCreateTests : PullingTest
{
    private const string Pirate = "{'model':'pirate','from':'code','system':'Say arr.','parameters':{'num_predict':2,'stop':['§']}}";

    [Fact]
    public async Task A_created_model_has_its_prompt_shares_the_weights_and_outlives_a_restart()
    {
        Assert.Equal("success", (await Client.LinesAsync("create", Pirate))[^1].Text("status"));
        await Client.OneAsync("copy", "{'source':'pirate:latest','destination':'crew/Mate:v2'}");
        await RestartAsync(Checkout.Model("code"));

        Assert.Contains("Say arr.", await PromptAsync("PIRATE:latest"));
        Assert.Contains("Say arr.", await PromptAsync("crew/mate:v2"));
        Assert.DoesNotContain("Say arr.", await PromptAsync("code"));
        Assert.DoesNotContain("Say arr.", await PromptAsync("mesh"));
        Assert.Equal("2", (await Client.OneAsync("generate", "{'model':'pirate','prompt':'Hi','stream':false}")).Text("eval_count"));
        Assert.Equal(["mesh:latest", "code:latest", "pirate:latest", "crew/Mate:v2"], await Client.NamesAsync("tags"));
        Assert.Equal(["pirate:latest"], await Client.NamesAsync("ps"));
        Assert.Contains("pirate answered, because the request named it.", await Client.GetStringAsync("/mesh/requests"));
    }

    [Fact]
    public async Task Removing_a_created_model_leaves_the_weights_and_the_weights_stay_while_it_needs_them()
    {
        await Client.LinesAsync("create", Pirate);
        await Client.OneAsync("copy", "{'source':'pirate','destination':'crew/mate'}");
        Assert.Contains("Remove them first: pirate, crew/mate", await DeleteAsync("code").RefusalAsync(400));
        Assert.Equal(HttpStatusCode.OK, (await DeleteAsync("pirate:latest")).StatusCode);
        Assert.Contains("Say arr.", await PromptAsync("crew/mate"));
        Assert.Equal(HttpStatusCode.NoContent, (await Client.DeleteAsync("/mesh/experts/crew%2Fmate")).StatusCode);
        Assert.Equal(["mesh:latest", "code:latest"], await Client.NamesAsync("tags"));
        Assert.Empty(Store.Stored.Removed);
    }

    [Fact]
    public async Task A_model_whose_weights_are_gone_says_so_and_comes_back_with_them()
    {
        await Client.LinesAsync("create", Pirate);
        await RestartAsync(Checkout.Model("unix"));
        await Client.OneAsync("show", "{'model':'unix'}");
        using var refusal = await Client.PostAsJsonAsync("/v1/completions", new { model = "pirate", prompt = "Hi" });
        Assert.Contains("which the mesh does not have now", await refusal.Content.ReadAsStringAsync());
        await RestartAsync(Checkout.Model("code"));
        Assert.Contains("Say arr.", await PromptAsync("pirate"));
    }

    [Theory]
    [InlineData("'model':'a b','from':'code'", 400, "not a valid name")]
    [InlineData("'model':'MESH','from':'code'", 400, "not a valid name")]
    [InlineData("'model':'code:latest','from':'code'", 400, "already has a model")]
    [InlineData("'model':'a','from':'cod'", 404, "cod")]
    [InlineData("'model':'a','from':'mesh'", 400, "is an ensemble")]
    [InlineData("'model':'a'", 400, "from")]
    [InlineData("'model':'a','from':'code','parameters':{'temprature':1}", 400, "'temprature' is unknown")]
    [InlineData("'model':'a','from':'code','parameters':{'top_p':'high'}", 400, "'top_p' is unknown, or its value")]
    [InlineData("'model':'a','from':'code','parameters':{'stop':['\\ud800']}", 400, "")]
    [InlineData("'model':'a','from':'code','messages':[{'role':'king','content':'x'}]", 400, "role")]
    [InlineData("'model':'a','from':'code','quantize':'q4_0'", 400, "'quantize' is not supported")]
    [InlineData("'model':'a','files':{'m.gguf':'sha256:00'}", 400, "mesh pull")]
    [InlineData("'model':'a','from':'code','adapters':{'x':'../../etc/passwd'}", 400, "invalid digest")]
    public async Task What_cannot_be_made_is_refused_and_nothing_is_stored(string fields, int status, string words)
    {
        await Client.OneAsync("show", "{'model':'code'}");
        Assert.Contains(words, await Client.CurlAsync("create", $"{{{fields}}}").RefusalAsync(status));
        Assert.Null(Store.Stored.Named);
    }

    [Fact]
    public async Task What_does_not_apply_is_named()
    {
        var lines = await Client.LinesAsync("create", "{'model':'a','from':'code','template':'{{ .Prompt }}','parameters':{'num_gpu':9}}");
        Assert.Matches("do not apply here: num_gpu.*TEMPLATE is not used", lines[0].Text("status"));
    }

    [Fact]
    public async Task An_upload_is_kept_only_if_it_is_an_adapter_with_that_digest()
    {
        var adapter = File.ReadAllBytes(Path.Combine(Checkout.Root, "models", "smollm2", "unix.gguf"));
        Assert.Contains("not a LoRA adapter", await UploadAsync(Model, Model).RefusalAsync(400));
        Assert.Contains("digest mismatch", await UploadAsync(adapter, Model).RefusalAsync(400));
        Assert.Empty(Directory.GetFiles(Path.Combine(Folder.Path, "models", "adapters")));
        Assert.Equal(HttpStatusCode.Created, (await UploadAsync(adapter, adapter)).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await Client.SendAsync(new(HttpMethod.Head, PathOf(adapter)))).StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, (await Client.SendAsync(new(HttpMethod.Head, PathOf(Model)))).StatusCode);

        Task<HttpResponseMessage> UploadAsync(byte[] sent, byte[] named) => Client.PostAsync(PathOf(named), new ByteArrayContent(sent));

        static string PathOf(byte[] file) => $"/api/blobs/sha256:{Convert.ToHexStringLower(SHA256.HashData(file))}";
    }

    [Fact]
    public async Task Where_experts_need_a_vote_a_model_needs_one_to_come_and_to_go()
    {
        var before = Configurations.Of(1) with { Policy = new() { GovernedRegistration = true } };
        Node.Configuration = before;
        Assert.Contains("mesh propose create pirate", await Client.CurlAsync("create", Pirate).RefusalAsync(403));
        await Client.CurlAsync("copy", "{'source':'code','destination':'twin'}").RefusalAsync(403);
        var draft = await Client.OneAsync("create", Pirate.Replace("'from'", "'dry_run':true,'from'"));
        var operation = Assert.IsType<CreateModel>(draft.GetProperty("operation").Deserialize(GovernanceJson.Default.Operation));
        Assert.Null(Store.Stored.Named);

        Node.Configuration = Configurations.Of(2, new() { Experts = new() { Named = [operation.Model] } });
        await Eventually.HoldsAsync(async () => (await Client.NamesAsync("tags")).Contains("pirate:latest"), "the router has the model");
        Assert.Contains("Say arr.", await PromptAsync("pirate"));
        Assert.Contains("mesh propose remove-model pirate", await DeleteAsync("pirate").RefusalAsync(403));
        await Client.CurlAsync("create", Pirate).RefusalAsync(403);

        Node.Configuration = Configurations.Of(3);
        await Eventually.HoldsAsync(async () => !(await Client.NamesAsync("tags")).Contains("pirate:latest"), "the model has gone");
    }

    private async Task<string> PromptAsync(string model)
    {
        using var response = await Client.PostAsJsonAsync("/apply-template", new { model, messages = (TagMessage[])[new("user", "Hi")] });
        return (await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>()).Text("prompt");
    }

    private Task<HttpResponseMessage> DeleteAsync(string model) =>
        Client.SendAsync(new(HttpMethod.Delete, "/api/delete") { Content = JsonContent.Create(new { model }) });
}
