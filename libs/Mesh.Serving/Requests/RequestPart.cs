using System.Text;
using Mesh.Chat.Turns;
using Mesh.Contracts.Labels;
using Mesh.Contracts.Requests;
using Mesh.Templates;

namespace Mesh.Serving.Requests;

/// <summary>Where a part of a request comes from.</summary>
public enum PartSource
{
    /// <summary>Who asks: system, developer and user messages, and texts to go on with.</summary>
    People,

    /// <summary>An assistant's message, which clients send back.</summary>
    Answer,

    /// <summary>Results of tools, files and images.</summary>
    Outside,
}

/// <summary>One value of a request.</summary>
/// <param name="Hash">See <see cref="ValueHash"/>.</param>
/// <param name="Length">UTF-8 bytes.</param>
/// <param name="Named">What the request says of it.</param>
public sealed record RequestPart(PartSource Source, string Hash, long Length, Label Named = Label.Trusted)
{
    public static RequestPart Of(PartSource source, string text, Label named = Label.Trusted)
    {
        using var hash = new ValueHash();
        hash.Append(Encoding.UTF8.GetBytes(text));
        var length = hash.Length;
        return new(source, hash.Finish(), length, named);
    }

    /// <summary>The values of a message: its text and the arguments of its calls.</summary>
    public static IEnumerable<RequestPart> Of(ChatTurn turn, Label named)
    {
        var source = turn.Role switch { "assistant" => PartSource.Answer, "tool" => PartSource.Outside, _ => PartSource.People };
        return turn.Calls.Select(call => call.Input ?? call.Arguments).Prepend(turn.Content).Where(text => text.Length > 0).Select(text => Of(source, text, named));
    }

    /// <summary>Of a chat's messages, each of which is one of the last turns. A message of reasoning is none, and passes its label on to the next.</summary>
    public static IReadOnlyList<RequestPart> Read(in JsonFields body, IReadOnlyList<ChatTurn> turns)
    {
        var (named, label) = (new List<Label>(), Label.Trusted);
        foreach (var (i, element) in body.Array("messages", int.MaxValue)!.Value.EnumerateArray().Index())
        {
            var message = body.Within(element, $"messages[{i}]");
            label = label.Join(LabelFields.ReadOf(message));
            if (Roles.Of(message) == Roles.Thinking)
                continue;
            named.Add(label);
            label = Label.Trusted;
        }
        return [.. turns.Zip(Enumerable.Repeat(Label.Trusted, turns.Count - named.Count).Concat(named)).SelectMany(both => Of(both.First, both.Second))];
    }
}
