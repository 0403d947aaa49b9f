using Mesh.Contracts.Requests;
using Mesh.Templates;

namespace Mesh.Chat.Turns;

/// <summary>The text of a message with the images in it.</summary>
/// <param name="NoteLength">See <see cref="ChatTurn.NoteLength"/>.</param>
public readonly record struct TurnContent(string Text, IReadOnlyList<ImagePart> Images, int NoteLength = 0)
{
    public static TurnContent Of(string text) => new(text, []);

    public static TurnContent Concat(IEnumerable<TurnContent> parts)
    {
        var (texts, images, length) = (new List<string>(), new List<ImagePart>(), 0);
        foreach (var part in parts)
        {
            texts.Add(part.Text);
            images.AddRange(Moved(part.Images, length));
            length += part.Text.Length;
        }
        return new(string.Concat(texts), images.ToArray());
    }

    public TurnContent Behind(string prefix) => this with { Text = prefix + Text, Images = Moved(Images, prefix.Length) };

    public ChatTurn ToTurn(string role) => new(role, Text) { Images = Images, NoteLength = NoteLength };

    internal static IReadOnlyList<ImagePart> Moved(IReadOnlyList<ImagePart> images, int by) =>
        images.Count == 0 ? images : [.. images.Select(image => image with { Start = image.Start + by })];
}
