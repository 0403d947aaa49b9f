using Router.Api.Tests.Features.Tools;

namespace Router.Api.Tests.Features.Attachments;

[Collection(nameof(ToolMesh))]
public sealed class FileToolTests(ToolMesh shared)
{
    private readonly ToolMesh _mesh = shared.Reset();

    [Fact]
    public async Task Each_round_of_the_tools_reads_the_same_excerpts_and_has_room_for_the_result()
    {
        var file = $"{{'type':'file','file':{{'filename':'a.txt','file_data':'{FileRequests.Base64(FileRequests.Long)}'}}}}";
        var content = $"[{file},{{'type':'text','text':'CALL files__read lake; zebra in the morning'}}]";
        var answer = await _mesh.PostAsync(ToolMesh.Chat, $"'messages':[{{'role':'user','content':{content}}}],'tools':[{ToolMesh.Files}]");
        Assert.Equal(("It says: lake has herons", "a.txt"), (answer["choices.0.message.content"], answer["mesh.searched_files.0"]));
        Assert.Contains("called Otto", _mesh.Prompts.First());
        Assert.StartsWith(_mesh.Prompts.First(), _mesh.Prompts.Last());
    }
}
