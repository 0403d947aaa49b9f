using System.Security.Cryptography;
using Mesh.Contracts.Requests;
using Mesh.Templates;

namespace Mesh.Chat;

/// <summary>
/// Takes the images of one conversation through a chat template. Each goes in as a random word, which no user can write and no template escapes, and its tokens replace that word.
/// </summary>
public sealed class ImageMarkers
{
    private const int Digits = 4;

    private readonly string _word = RandomNumberGenerator.GetHexString(32, lowercase: true);
    private readonly List<ImagePart> _images = [];

    /// <summary>Null where no image has tokens: the model reads the turns' texts.</summary>
    public static ImageMarkers? For(IReadOnlyList<ChatTurn> turns) => turns.Any(turn => turn.Images is [{ Tokens: not null }, ..]) ? new() : null;

    public ChatTurn Mark(ChatTurn turn) => turn.WithMarkers(Add);

    /// <param name="chat">What the template made of the marked turns.</param>
    public int[] Encode(ITokenizer tokenizer, IReadOnlyList<(string Text, bool IsMarkup)> chat)
    {
        // Only the start may get a begin token.
        var start = chat.TakeWhile(piece => !piece.Text.Contains(_word, StringComparison.Ordinal)).ToList();
        var tokens = tokenizer.Encode(start).ToList();
        foreach (var (text, isMarkup) in chat.Skip(start.Count))
            foreach (var (image, behind) in Split(text))
                tokens.AddRange([.. image?.Tokens ?? [], .. tokenizer.Encode(behind, parseSpecial: isMarkup)]);
        return [.. tokens];
    }

    /// <summary>The text before the first image, and then each image with the text behind it.</summary>
    public IEnumerable<(ImagePart? Image, string Text)> Split(string marked) =>
        marked.Split(_word).Select((part, i) => i == 0 ? (null, part) : ((ImagePart?)_images[int.Parse(part.AsSpan(0, Digits))], part[Digits..]));

    private string Add(ImagePart image)
    {
        _images.Add(image);
        return _word + $"{_images.Count - 1}".PadLeft(Digits, '0');
    }
}
