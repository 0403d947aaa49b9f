using Router.Api.Tests.Features.Documents;
using Router.Api.Tests.Features.Memory;
using static Router.Api.Tests.Features.Tools.FileSearch.FileMesh;
using static Router.Api.Tests.Features.Tools.ToolMesh;

namespace Router.Api.Tests.Features.Tools.FileSearch;

/// <summary>Who gets to read a passage, and for how long.</summary>
[Collection(nameof(FileMesh))]
public sealed class FileSearchSafetyTests(FileMesh files)
{
    private const string Results = "'include':['file_search_call.results']", Next = "{'role':'user','content':'Which zoo in Rome has zebras?'}";
    private readonly ToolMesh _mesh = files.Mesh.Reset();

    [Theory, InlineData(Chat, "'messages'", "false"), InlineData(Chat, "'messages'", "true"), InlineData(Responses, "'input'", "true")]
    public async Task A_foreign_collection_is_as_unknown_as_a_missing_one_and_no_model_runs(string path, string field, string streams)
    {
        foreach (var id in (string[])[await files.CreateAsync(), "vs_missing"])
        {
            var answer = await _mesh.PostAsync(path, $"{field}:[{Asked}],{With(id, "caller")},'stream':{streams}", _mesh.User);
            Assert.Equal((404, "vector_store_not_found"), (answer.Status, answer["error.code"]));
        }
        Assert.Empty(_mesh.Prompts);
    }

    [Fact]
    public async Task A_removed_file_is_neither_read_nor_cited_in_a_later_turn_of_a_chat()
    {
        var id = await files.CreateAsync();
        files.Says("Thirty [1].", query: "zebras");
        var first = await _mesh.PostAsync(Chat, $"'messages':[{Asked}],{With(id, "caller")}");
        var again = $"'messages':[{Exchange(first)},{Next}],{With(id, "caller")}";
        Assert.Equal("hr/leave.md", (await _mesh.PostAsync(Chat, again))["choices.0.message.annotations.0.file_citation.filename"]);

        await files.RemoveAsync(id, first["mesh.calls.0.sources.0.file_id"]);
        var answer = await _mesh.PostAsync(Chat, again);

        Assert.Equal((200, ""), (answer.Status, answer["choices.0.message.annotations.0"]));
        Assert.DoesNotContain(Leave, _mesh.Prompts.Last());
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_stored_response_gives_no_passage_of_a_collection_that_is_no_longer_shared(bool hasTool)
    {
        var (id, other) = (await files.CreateAsync(), await files.CreateAsync(("travel.txt", Trains)));
        await Task.WhenAll(files.ShareAsync(id, true), files.ShareAsync(other, true));
        files.Says("Thirty [1].");
        var first = await _mesh.PostAsync(Responses, $"'input':[{Asked}],{With(id, "caller")},{Results}", _mesh.User);
        Assert.Contains(Leave, first["output.0.results.0.text"]);

        await files.ShareAsync(id, false);
        var second = await _mesh.PostAsync(
            Responses, $"'input':[{Next}],'previous_response_id':'{first["id"]}',{(hasTool ? With(other, "caller") : "'model':'caller'")}",
                _mesh.User);

        Assert.Equal(200, second.Status);
        Assert.DoesNotContain("file_citation", second.Text);
        Assert.DoesNotContain("leave.md", _mesh.Prompts.Last());
    }

    [Fact]
    public async Task The_agent_observes_neither_passages_nor_later_turns()
    {
        await using var router = await RouterHost.StartToysAsync();
        var tools = new[] { new { type = "file_search", vector_store_ids = new[] { await router.Client.CollectAsync(("a.txt", Leave)) } } };
        await router.Client.CallAsync(Chat, new { messages = new[] { MemoryCalls.Turn("user", Question) }, tools, max_tokens = 4 });

        foreach (var (question, answer) in new[] { (Question, Leave), ("Why is the sky blue?", "Air scatters light.") })
        {
            object[] messages = [MemoryCalls.Turn("user", question), MemoryCalls.Turn("assistant", answer), MemoryCalls.Turn("user", "Sure?")];
            await router.Client.CallAsync(Chat, new { messages, max_tokens = 4 });
        }

        var observed = await router.Client.GetStringAsync("/mesh/observations");
        Assert.Contains("Air scatters light.", observed);
        Assert.DoesNotContain("thirty", observed);
    }

    [Fact]
    public async Task An_attached_file_is_no_part_of_the_query_and_its_excerpts_do_not_disguise_the_conversation()
    {
        var text = Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat("Zebras graze.\n\n", 5000))));
        var asked = $"{{'role':'user','content':[{{'type':'text','text':'My leave?'}},{{'type':'file','file':{{'filename':'a.txt','file_data':'{text}'}}}}]}}";
        files.Says("Thirty.");
        var first = await _mesh.PostAsync(Chat, $"'messages':[{asked}],{With(await files.CreateAsync())}");
        Assert.Contains("My leave?", first["mesh.calls.0.arguments"]);
        Assert.DoesNotContain("Zebras", first["mesh.calls.0.arguments"]);

        _mesh.Prompts.Clear();
        await _mesh.PostAsync(Chat, $"'model':'pat','messages':[{asked},{{'role':'assistant','content':'Thirty.'}},{Next}]");
        Assert.Empty(_mesh.Prompts);
    }

    [Fact]
    public async Task An_untrusted_machine_gets_neither_passages_nor_the_answers_made_of_them()
    {
        const string Own = "{'role':'user','content':'Days of leave, please?'}", Said = "{'role':'assistant','content':'Thirty.'}";
        var id = await files.CreateAsync();
        files.Says("Thirty.");
        Assert.Equal(200, await StatusAsync($"{Own},{Said},{Next}"));
        var first = await _mesh.PostAsync(Chat, $"'messages':[{Own}],{With(id)}");
        _mesh.Prompts.Clear();

        Assert.NotEqual(200, (await _mesh.PostAsync(Chat, $"'messages':[{Asked}],{With(id, "pat")}")).Status);
        Assert.NotEqual(200, await StatusAsync($"{Own},{Said},{Next}"));
        Assert.NotEqual(200, await StatusAsync($"{Exchange(first).Replace(Question, "Leave?")},{Next}"));
        Assert.Empty(_mesh.Prompts);
        Assert.Equal(200, await StatusAsync(Own));

        async Task<int> StatusAsync(string messages) => (await _mesh.PostAsync(Chat, $"'model':'pat','messages':[{messages}]")).Status;
    }
}
