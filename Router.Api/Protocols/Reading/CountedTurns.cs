using Mesh.Chat.Tools;
using Mesh.Chat.Turns;
using Mesh.Contracts.Requests;
using Mesh.Features.Attachments;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Mesh.Templates;
using Router.Api.Http.Origin;

namespace Router.Api.Protocols.Reading;

/// <summary>For the routes that show a conversation's prompt, and do not answer it.</summary>
internal static class CountedTurns
{
    /// <summary>The turns with the text that an answer would get for their files.</summary>
    public static async ValueTask<IReadOnlyList<ChatTurn>> ExpandAsync(HttpContext context, JsonFields body, IReadOnlyList<ChatTurn> turns)
    {
        if (!SentFile.AreIn(turns))
            return turns;
        var model = SettingsReader.For(context).ReadModel(body);
        var settings = new CompletionSettings { Model = model, Sampling = new(), Form = new(Tools: ToolSet.Read(body)) };
        var request = new AnswerRequest("", new AnswerInput.Chat("messages", turns), settings);
        request = await context.RequestServices.GetRequiredService<AttachmentStage>()
            .ExpandAsync(new(context.Origin, request, IAnswerSink.None, context.RequestAborted));
        return ((AnswerInput.Chat)request.Input).Turns;
    }
}
