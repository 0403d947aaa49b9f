using Mesh.Chat.Tools;
using Mesh.Platform.Keys;
using Mesh.Serving.Requests;
using Mesh.Templates;

namespace Mesh.Features.Memory.Recall;

/// <summary>
/// Keeps a conversation private and off untrusted machines once a file search has given it passages. Answers repeat those, and many clients
/// send back only the answers, so their questions are remembered like those that got a memory.
/// </summary>
public sealed class PassagePrivacy(RecalledQuestions recalled)
{
    /// <summary>In bytes. Shorter messages recur in many conversations.</summary>
    private const int MinOwnLength = 64;

    public AnswerRequest Apply(Caller caller, AnswerRequest request)
    {
        if (request.Input is not AnswerInput.Chat { Turns: var turns })
            return request;
        var hasPassages = FileResults.In(turns).Any(i => turns[i].Content != FileResults.Nothing);
        if (!hasPassages && (recalled.IsEmpty || KeysOf(turns).SkipLast(1).All(key => recalled.Find(caller.Id, key) is null)))
            return request;
        // The client may drop the earlier turns.
        if (request.Settings.Kind != RequestKind.ReadAhead && KeysOf(turns).LastOrDefault() is { } last)
            recalled.Set(caller.Id, last, isAllowed: false);
        return request.AtHome() with { IsPrivate = true };
    }

    /// <summary>One for each message of the user. A short one, such as "Why?", counts only behind the same message as before.</summary>
    private static IEnumerable<string> KeysOf(IReadOnlyList<ChatTurn> turns)
    {
        string? before = null;
        foreach (var part in turns.Where(turn => turn.Role == "user")
            .Select(turn => RequestPart.Of(PartSource.People, turn.WithoutFiles ?? turn.Content)))
        {
            yield return $"{FileResults.Name}/{(part.Length < MinOwnLength ? before : null)}/{part.Hash}";
            before = part.Hash;
        }
    }
}
