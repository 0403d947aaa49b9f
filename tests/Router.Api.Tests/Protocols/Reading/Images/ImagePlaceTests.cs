using System.Text;
using System.Text.Json;
using Mesh.Chat;
using Mesh.Chat.Turns;
using Mesh.Contracts.Requests;
using Mesh.Serving.Requests;
using Mesh.Templates;
using Router.Api.Protocols.Anthropic;
using Router.Api.Protocols.LlamaServer;
using Router.Api.Protocols.Ollama;
using Router.Api.Protocols.OpenAI.Responses;

namespace Router.Api.Tests.Protocols.Reading.Images;

/// <summary>In the expected texts, # is the note, | divides turns, 'A' is the image that was sent as A, and (path) is one that will be refused.</summary>
public sealed class ImagePlaceTests
{
    private const string Text = "{'type':'text','text':'x'}", Url = "{'type':'image_url','image_url':{'url':'A'}}", Input = "{'type':'input_image','image_url':'A'}",
        Block = "{'type':'image','source':{'type':'base64','data':'A'}}";

    [Theory]
    [InlineData("chat", $"'messages':[{{'content':[{Text},{Url},{{'type':'image_url','image_url':'B'}},{Text}]}}]", "x\n#\n\n#\nx", "x'A''B'x", true)]
    [InlineData("chat", $"'messages':[{{'role':'system','content':[{Url}]}},{{'role':'ann','content':[{Url}]}},{{'role':'tool','tool_call_id':'1','content':[{Url}]}}]",
        "\n#\n|ann: \n#\n|\n#\n", "'A'|ann: 'A'|'A'", false)]
    [InlineData("chat", "'tools':[1],'messages':[{'content':[{'type':'image_url','image_url':{}}]}]", "\n#\n", "(messages[0].content[0].image_url.url)", false)]
    [InlineData("messages", $"'messages':[{{'content':[{Text},{Block},{{'type':'image','source':{{'type':'url','url':'B'}}}},{Text}]}}]", "x\n#\n#\nx", "x'A''B'x", true)]
    [InlineData("messages", $"'messages':[{{'content':'y'}},{{'role':'ann','content':[{Block}]}},{{'content':'z'}}]", "y\nann: #\nz", "y\nann: 'A'z", false)]
    [InlineData("messages", $"'messages':[{{'content':[{{'type':'tool_result','tool_use_id':'1','is_error':true,'content':[{Block}]}}]}}]", "Error: \n#\n", "Error: 'A'", false)]
    [InlineData("messages", "'messages':[{'content':[{'type':'image','source':{'type':'file','file_id':'f'}}]}]", "#", "(messages[0].content[0].source.file_id)", true)]
    [InlineData("responses", $"'input':[{{'role':'system','content':[{Text},{Input}]}},{{'type':'function_call_output','call_id':'1','output':[{Input}]}}]",
        "i\n\nx\n#\n|\n#\n", "i\n\nx'A'|'A'", false)]
    [InlineData("responses", "'input':[{'role':'user','content':[{'type':'input_image','file_id':'f'}]}]", "i|\n#\n", "i|(input.content[0].file_id)", false)]
    [InlineData("ollama", "'messages':[{'content':'x','images':['A','B']},{'Images':['C']},{'content':'y'}]", "x\n#|#|y", "'A''B'x|'C'|y", false)]
    [InlineData("ollama", "'messages':[{'content':'[img]x[img]','images':['A','B','C']}]", "[img]x[img]\n#", "'C''A'x'B'", true)]
    [InlineData("ollama", "'messages':[{'content':'x','images':'A'},{'content':'y'}]", "x\n#|y", "(messages[0].images)x|y", false)]
    [InlineData("generate", "'prompt':'x','system':'s','images':['A']", "s|x", "s|'A'x", true)]
    [InlineData("generate", "'images':['A']", "", "'A'", true)]
    [InlineData("generate", "'prompt':'x[img-1][img-0]','raw':true,'images':['A','B']", "x[img-1][img-0]", "x'B''A'", true)]
    [InlineData("generate", "'prompt':'x','template':'<{{ .Prompt }}>','images':['A']", "<[img-0]x>", "<'A'x>", true)]
    [InlineData("generate", "'prompt':'x','suffix':'y','images':['A']", "x", "(images)x", true)]
    [InlineData("llama", "'prompt':{'prompt_string':'x<__media__><__media__>y','multimodal_data':['A','B']}", "x<__media__><__media__>y", "x'A''B'y", false)]
    [InlineData("llama", "'prompt':[{'prompt_string':'x','multimodal_data':['A']}]", "x", "(prompt[0].multimodal_data)x", false)]
    public void An_image_takes_the_place_of_its_note_and_of_the_line_breaks_around_it(string api, string fields, string blind, string seeing, bool isRefusedBlind)
    {
        var turns = Read(api, fields);
        Assert.Equal(blind.Replace("#", "[An image is left out here: this model reads only text.]"), string.Join('|', turns.Select(turn => turn.Content)));
        Assert.Equal(seeing.Replace('\'', '"'), string.Join('|', turns.Select(Seen)));
        Assert.Equal(isRefusedBlind, turns.SelectMany(turn => turn.Images).Any(image => image.Refusal is not null));
    }

    private static IReadOnlyList<ChatTurn> Read(string api, string fields)
    {
        using var document = JsonDocument.Parse($"{{{fields.Replace('\'', '"')}}}");
        var body = new JsonFields(document.RootElement) { IgnoresCase = api == "ollama" };
        return api switch
        {
            "chat" => ChatMessages.Read(body),
            "messages" => MessageTurns.Read(body).Turns,
            "responses" => Conversation.Turns("i", document.RootElement.GetProperty("input").EnumerateArray().Select(item => ConversationItem.Read(item, "input"))),
            "ollama" => OllamaMessages.Read(body),
            "generate" => OllamaRequest.ReadGenerate(body, new() { Model = "mesh", Sampling = new() })!.Input switch
            {
                AnswerInput.Text text => AsTurns(text.Texts),
                var chat => ((AnswerInput.Chat)chat).Turns,
            },
            _ => AsTurns(LlamaPrompts.Read(body)),
        };

        static ChatTurn[] AsTurns(IEnumerable<RawText> texts) => [.. texts.Select(text => new ChatTurn("", text.Parts.Single().Text!) { Images = text.Images })];
    }

    private static string Seen(ChatTurn turn) => turn.Images.Reverse().Aggregate(turn.Content[..^turn.NoteLength], (text, image) =>
        text.Remove(image.Start, image.Length).Insert(image.Start, image.Source is SentImage sent ? Encoding.UTF8.GetString(sent.Json.Span) : $"({image.Source.Path})"));
}
