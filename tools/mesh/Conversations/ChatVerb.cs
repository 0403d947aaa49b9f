using System.CommandLine;
using Mesh.Tool.Chat;
using Mesh.Tool.Client;
using Mesh.Tool.Pulling;

namespace Mesh.Tool.Conversations;

/// <summary><c>mesh chat</c>: a conversation in the terminal, or one answer to the words and the pipe that it is given.</summary>
internal static class ChatVerb
{
    public static Command Create(Terminal terminal)
    {
        var name = new Argument<string?>("model") { Description = "Model name.", DefaultValueFactory = _ => ChatModel.Default };
        var verb = new Verb("chat", "Chat with a model of the running mesh.",
            "mesh chat\nmesh chat arithmetic 'What is 17 + 25?'\nmesh chat mesh 'Summarize this:' < notes.txt")
        { name };
        var chat = new ChatOptions(verb, terminal);
        var mesh = new MeshOptions(verb, terminal, hasJson: false);
        verb.Does(terminal, async (arguments, cancellationToken) =>
        {
            var settings = chat.Read(arguments, arguments.GetValue(name)!);
            var images = chat.ReadImages(arguments);
            using var router = await new MeshAccess(mesh, arguments, terminal).OpenRouterAsync(cancellationToken);
            router.Service = Problem.Router;
            var tools = await chat.ChooseDocumentsAsync(arguments, router, cancellationToken);
            return await chat.TalkAsync(arguments, router, settings, images, tools, cancellationToken);
        });
        return verb;
    }
}
