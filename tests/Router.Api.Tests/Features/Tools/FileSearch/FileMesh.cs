using System.Text;
using System.Text.Json.Nodes;
using Mesh.Contracts.Experts;
using Mesh.Inference.Tokenizer;
using Mesh.Testing;

namespace Router.Api.Tests.Features.Tools.FileSearch;

/// <summary>
/// A <see cref="ToolMesh"/> with more models: <c>caller</c> has a template with calls, <c>tiny</c> a context of 512 tokens,
/// and <c>pat</c> runs on an untrusted machine. <c>alpha</c> knows no calls.
/// </summary>
public sealed class FileMesh : IAsyncLifetime, IDisposable
{
    public const string Leave = "Everybody gets thirty days of leave.", Trains = "Trains are booked in second class.";
    public const string Question = "How many days of leave do I get?", Asked = $"{{'role':'user','content':'{Question}'}}";

    private const string Template =
        "{% for tool in tools or [] %}{{ tool | tojson }}\n{% endfor %}{% for m in messages %}{{ m.role }}: {{ m.content or '' }}"
        + "{% for c in m.tool_calls or [] %}<tool_call>\n{\"name\": \"{{ c.function.name }}\", \"arguments\": {{ c.function.arguments | tojson }}}\n</tool_call>"
        + "{% endfor %}{{ eos_token }}\n{% endfor %}{% if add_generation_prompt %}assistant: {% endif %}";

    public ToolMesh Mesh { get; } = new();

    public async Task InitializeAsync()
    {
        await Mesh.InitializeAsync();
        var (experts, card) = (Mesh.Router.Experts, Mesh.Router.Experts["alpha"].Card);
        using var own = ModelTokenizer.Load(card.ModelPath, Template);
        experts.Add(new(ExpertId.Parse("caller"), card with { Name = "caller", ChatTemplate = Template, PromptFormat = own.PromptFormat }));
        experts.Add(new(ExpertId.Parse("tiny"), card with { Name = "tiny", ContextLength = 512 }));
        await Mesh.Router.JoinAsync(new JoinedReplica("pat"));
    }

    /// <summary>Makes a collection of the admin, and waits until it is indexed. Without files it has one on leave and one on trains.</summary>
    public async Task<string> CreateAsync(params (string Name, string Text)[] files)
    {
        var id = (await Mesh.PostAsync("/v1/vector_stores", "'name':'team'"))["id"];
        foreach (var (name, text) in files is [] ? [("hr/leave.md", $"# Holidays\n\n{Leave}"), ("travel.txt", Trains)] : files)
            await SendAsync(HttpMethod.Put, $"/mesh/collections/{id}/files?name={Uri.EscapeDataString(name)}", text, "application/octet-stream");
        await Eventually.AnswersAsync(
            async () => (int)(await Mesh.GetAsync($"/v1/vector_stores/{id}"))["file_counts"]!["in_progress"]! == 0, "the index");
        return id;
    }

    public Task ShareAsync(string id, bool everybody) =>
        SendAsync(HttpMethod.Put, $"/mesh/collections/{id}/sharing",
            new JsonObject { ["everybody"] = everybody, ["users"] = new JsonArray() }.ToJsonString());

    public Task RemoveAsync(string id, string file) => SendAsync(HttpMethod.Delete, $"/v1/vector_stores/{id}/files/{file}", "");

    /// <summary>The fields of a request that searches one collection.</summary>
    public static string With(string id, string model = "alpha", string more = "") =>
        $"'model':'{model}','tools':[{{'type':'file_search','vector_store_ids':['{id}']{more}}}]";

    /// <summary>Has the model search where it must, and otherwise say this.</summary>
    public void Says(string answer, string query = "leave") =>
        Mesh.Say = prompt => prompt.TrimEnd().EndsWith("<tool_call>", StringComparison.Ordinal) ? ToolMesh.CallOf("file_search", query) : answer;

    /// <summary>A chat's question with the round and the answer that it got.</summary>
    public static string Exchange(Answer first) =>
        $"{Asked},{{'role':'assistant','tool_calls':[{{'id':'a','type':'function','function':{{'name':'file_search','arguments':'{{}}'}}}}]}},"
        + $"{{'role':'tool','tool_call_id':'a','content':{JsonValue.Create(first["mesh.calls.0.output"]).ToJsonString()}}},"
        + $"{{'role':'assistant','content':'{first["choices.0.message.content"]}'}}";

    public Task DisposeAsync() => Mesh.DisposeAsync();

    public void Dispose() => Mesh.Dispose();

    private async Task SendAsync(HttpMethod method, string path, string body, string type = "application/json")
    {
        using var request = new HttpRequestMessage(method, path) { Headers = { { "x-api-key", Mesh.Admin } } };
        request.Content = new StringContent(body, Encoding.UTF8, type);
        using var response = await Mesh.Router.Client.SendAsync(request);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }
}

[CollectionDefinition(nameof(FileMesh))]
public sealed class FileMeshes : ICollectionFixture<FileMesh>;
