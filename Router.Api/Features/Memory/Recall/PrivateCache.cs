using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Mesh.Serving.Requests;
using Mesh.Templates;
using Router.Api.Http.Security;

namespace Router.Api.Features.Memory.Recall;

/// <summary>Keeps memories out of the prompt cache that all keys share. Cached tokens and timing would confirm a guess at them, token by token.</summary>
internal static class PrivateCache
{
    /// <summary>It is the same at every router, and never 0.</summary>
    public static ulong OwnerOf(Caller caller) => BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes($"cache {caller.Id}"))) | 1;

    /// <summary>What is public of a conversation whose answers may repeat a memory: its system prompt and tools.</summary>
    public static AnswerInput? BeforeHistory(AnswerInput input) =>
        input is AnswerInput.Chat { Before: null } chat ? Before(chat, chat.Turns.TakeWhile(turn => turn.Role is "system" or "developer").Count()) : null;

    /// <param name="position">See <see cref="AskedQuestion.Position"/>.</param>
    public static AnswerInput? Before(AnswerInput input, int position) => input switch
    {
        // Templates want a question at the end. Images have no tokens before the request is planned.
        AnswerInput.Chat chat => chat with { Turns = [.. chat.Turns.Take(position).TakeWhile(turn => turn.Images.Count == 0), new("user", ".")], End = ChatEnd.NewAnswer },
        AnswerInput.Text { Texts: [var only] } text when position > 0 => text with { Texts = [only with { Parts = [(only.ToText()[..position], 0)] }] },
        _ => null,
    };
}
