namespace Router.Api.Tests.Servers;

/// <summary>What the mesh does itself for a model of another server, and what it warns of. The JSON has single quotes.</summary>
public sealed class ServerFieldTests : ServerTest
{
    private const string Hi = "'model':'model','messages':[{'role':'user','content':'Hi'}]";

    [Fact]
    public async Task A_rare_option_is_left_out_with_a_warning_instead_of_being_refused()
    {
        await AddAsync("first", $"{First.Url}");
        var (_, ignored) = await Router.SendAsync("/api/chat", Hi + ",'options':{'mirostat':2,'ignore_eos':true}");
        Assert.Equal("options.mirostat, options.ignore_eos", ignored);
        Assert.DoesNotContain("mirostat", $"{Assert.Single(ChatsOf(First)).Body}");
    }

    [Fact]
    public async Task The_mesh_ends_a_servers_answer_where_its_block_ends()
    {
        First.Routes[Chat] = call => call.AnswerAsync("a\n  b\nc");
        await AddAsync("first", $"{First.Url}");
        var (body, _) = await Router.SendAsync(Chat, Hi + ",'n_indent':2");
        Assert.Equal("a\n  b\n", At(EventsOf(body), "choices.0.message.content"));
    }

    [Fact]
    public async Task A_system_message_behind_a_result_joins_it_where_the_server_does_not_show_it()
    {
        await AddAsync("first", $"{First.Url}");
        await Router.SendAsync(Chat, "'model':'model','messages':[{'role':'user','content':'Hi'},"
            + "{'role':'assistant','tool_calls':[{'id':'1','function':{'name':'f','arguments':'{}'}}]},"
            + "{'role':'tool','tool_call_id':'1','content':'Rain.'},{'role':'system','content':'Be brief.'}]");
        var last = ChatsOf(First)[^1].Body["messages"]!.AsArray()[^1]!;
        Assert.Equal(("tool", "Rain.\n\nBe brief."), ($"{last["role"]}", $"{last["content"]}"));
    }
}
