using Mesh.Testing;
using static Router.Api.Tests.Features.Tools.FileSearch.FileMesh;
using static Router.Api.Tests.Features.Tools.ToolMesh;

namespace Router.Api.Tests.Features.Tools.FileSearch;

[Collection(nameof(FileMesh))]
public sealed class ResponseFileSearchTests(FileMesh files)
{
    private const string Results = "'include':['file_search_call.results']", Function = "{'type':'function','name':'f'}";
    private readonly ToolMesh _mesh = files.Mesh.Reset();

    [Theory, InlineData(false), InlineData(true)]
    public async Task The_texts_of_passages_are_sent_and_stored_only_on_request(bool includes)
    {
        files.Says("Thirty [1].");

        var answer = await _mesh.PostAsync(Responses, $"'input':[{Asked}],{With(await files.CreateAsync())}{(includes ? $",{Results}" : "")}");

        Assert.Equal(("file_search_call message", Question), (answer.Each("output", "type"), answer["output.0.queries.0"]));
        Assert.Equal(("hr/leave.md", "Holidays"), (answer["output.0.mesh.sources.0.filename"], answer["output.0.mesh.sources.0.heading"]));
        Assert.Equal((answer["output.0.mesh.sources.0.file_id"], "7"),
            (answer["output.1.content.0.annotations.0.file_id"], answer["output.1.content.0.annotations.0.index"]));
        Assert.Equal(includes, answer["output.0.results.0.text"].Contains(Leave));
        Assert.Equal(includes, (await _mesh.GetAsync($"{Responses}/{answer["id"]}")).ToJsonString().Contains(Leave));
        Assert.DoesNotContain("x-mesh-warning", answer.Headers.Keys);
    }

    [Theory, InlineData("alpha"), InlineData("caller")]
    public async Task A_stream_has_the_events_of_the_search_and_of_its_citation(string model)
    {
        files.Says("Thirty [1].");

        var stream = await _mesh.PostAsync(Responses, $"'input':[{Asked}],{With(await files.CreateAsync(), model)},'stream':true");

        Assert.Equal(
            "created in_progress output_item.added file_search_call.in_progress file_search_call.searching file_search_call.completed output_item.done "
            + "content_part.added output_text.delta output_text.annotation.added output_text.done content_part.done completed",
            string.Join(' ', stream.Events.Select(one => $"{one["type"]}"["response.".Length..]).Distinct()));
        Assert.Equal("file_citation hr/leave.md", $"{stream["annotation.type"]} {stream["annotation.filename"]}");
    }

    [Fact]
    public async Task A_background_response_searches_too()
    {
        files.Says("Thirty [1].");
        var path = $"{Responses}/{(await _mesh.PostAsync(Responses, $"'input':[{Asked}],{With(await files.CreateAsync())},'background':true"))["id"]}";

        await Eventually.AnswersAsync(async () => $"{(await _mesh.GetAsync(path))["status"]}" is not ("queued" or "in_progress"), "its end");

        Assert.Equal("hr/leave.md", $"{(await _mesh.GetAsync(path))["output"]![1]!["content"]![0]!["annotations"]![0]!["filename"]}");
    }

    [Theory, InlineData(true, true), InlineData(true, false), InlineData(false, true), InlineData(false, false)]
    public async Task A_later_turn_cites_the_earlier_passages_that_it_has_and_goes_on_with_their_numbers(bool isStored, bool includes)
    {
        var with = With(await files.CreateAsync(), "caller");
        files.Says("Thirty.");
        var first = await _mesh.PostAsync(Responses, $"'input':[{Asked}],{with}{(includes ? $",{Results}" : "")}");
        files.Says("Thirty [1], by train [2].", query: "trains");
        const string Next = "{'role':'user','content':'Which class do we book for trains to Rome?'}";

        var second = await _mesh.PostAsync(Responses,
            isStored ? $"'input':[{Next}],'previous_response_id':'{first["id"]}',{with}"
                : $"'input':[{Asked},{first.Inside("output")},{Next}],{with}");

        Assert.Equal(includes ? "hr/leave.md travel.txt" : "travel.txt", second.Each("output.1.content.0.annotations", "filename"));
        Assert.Equal(includes, _mesh.Prompts.Last().Contains("[1] hr/leave.md, Holidays"));
    }

    [Theory]
    [InlineData("{'type':'file_search'}", true), InlineData("{'type':'allowed_tools','mode':'auto','tools':[{'type':'file_search'}]}", true)]
    [InlineData("'none'", false), InlineData("'auto'", false), InlineData("{'type':'allowed_tools','mode':'auto','tools':[{'type':'function','name':'f'}]}", false)]
    public async Task Beside_a_function_the_search_is_forced_only_by_tool_choice(string choice, bool searches)
    {
        var with = With(await files.CreateAsync(), "caller").Replace("'tools':[", $"'tools':[{Function},");
        files.Says("Thirty.");

        var answer = await _mesh.PostAsync(Responses, $"'input':[{Asked}],{with},'tool_choice':{choice}");

        Assert.Equal(searches ? "file_search_call message" : "message", answer.Each("output", "type"));
    }

    [Fact]
    public async Task The_number_of_results_and_a_filter_are_obeyed()
    {
        var id = await files.CreateAsync(("a.txt", Leave), ("b.txt", $"{Leave} Really."));

        var one = await _mesh.PostAsync(Responses, $"'input':[{Asked}],{With(id, more: ",'max_num_results':1")}");
        var none = await _mesh.PostAsync(Responses, $"'input':[{Asked}],{With(id, more: ",'filters':{'type':'eq','key':'year','value':2020}")}");

        Assert.Equal(("1", ""), (one.Each("output.0.mesh.sources", "number"), none.Each("output.0.mesh.sources", "number")));
    }
}
