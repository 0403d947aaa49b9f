using Mesh.Contracts.Images;
using Mesh.Inference.Native;

namespace Mesh.Inference.Decoding;

/// <summary>
/// Where in a prompt a later prompt is likely to go another way. These are the places where llama-server keeps checkpoints too. An expert sees only tokens, so it finds
/// messages by the tokens that end them.
/// </summary>
/// <param name="endsMessage">Whether a token is the end of a message.</param>
/// <param name="hasPreamble">The template writes a message of its own before the system prompt, and adds a line to it where there are tools.</param>
internal sealed class CheckpointPlaces(Func<int, bool> endsMessage, bool hasPreamble)
{
    /// <summary>A template ends a prompt with up to so many tokens that the same place lacks in the next turn, such as an empty reasoning block.</summary>
    private const int Opening = 4;

    /// <summary>A new question about a long text changes up to about so many tokens at the prompt's end.</summary>
    private const int Question = 512;

    /// <summary>The end token and the next one, a line break or the next message's mark, are the same whatever message follows.</summary>
    private const int Separator = 2;

    /// <summary>So many tokens at the end of a message may change when text is appended: a template trims it, and tokens merge.</summary>
    private const int Joint = 4;

    /// <summary>Between checkpoints in the middle of a long conversation.</summary>
    private const int Spacing = 8192;

    /// <summary>Fewer tokens are read again in about the time that it takes to interrupt a prompt for a checkpoint.</summary>
    private const int MinSaving = 16;

    /// <summary>Only the last stage of a chain has the vocabulary. The others are told this and <see cref="HasPreamble"/>.</summary>
    public Func<int, bool> EndsMessage { get; set; } = endsMessage;

    public bool HasPreamble { get; set; } = hasPreamble;

    public static unsafe CheckpointPlaces Of(ModelHandle model)
    {
        // gpt-oss has a preamble, and ends its messages with a token that does not end an answer.
        var (text, vocabulary, end) = ("<|end|>"u8.ToArray(), model.Vocabulary, -1);
        fixed (byte* bytes = text)
        {
            var token = -1;
            if (Vocabulary.llama_tokenize(vocabulary, bytes, text.Length, &token, 1, addSpecial: 0, parseSpecial: 1) == 1)
                end = token;
        }
        return new(token => token == end || Vocabulary.llama_vocab_is_eog(vocabulary, token) != 0, hasPreamble: end >= 0);
    }

    /// <summary>Lists the lengths at which a prompt's state is worth saving, in ascending order and each once. All are above 0 and below the prompt's length.</summary>
    /// <param name="from">Tokens of it that need no decode.</param>
    /// <param name="common">Tokens that an earlier text began with too.</param>
    /// <param name="isAhead">The prompt is read ahead, so its last message will get more text.</param>
    public void Find(ReadOnlySpan<int> prompt, int from, int common, List<int> places, bool isAhead = false)
    {
        places.Clear();
        var last = prompt.Length - Opening;
        if (last < MinSaving)
            return;
        var (ends, previous, beforePrevious, spaced) = (0, 0, 0, 0);
        for (var i = 0; i < prompt.Length; i++)
        {
            if (!EndsMessage(prompt[i]))
                continue;
            // After the system prompt, and now and then. The last end is left out: the answer begins there.
            if (ends == (HasPreamble ? 2 : 1) || previous - spaced >= Spacing)
                Add(spaced = previous);
            // The preamble's last token may merge with what is added.
            if (ends == 0 && HasPreamble)
                Add(i - 1);
            (ends, beforePrevious, previous) = (ends + 1, previous, i + Separator);
        }
        Add(beforePrevious);
        // Of a long opening, such as a prefilled answer, the next turn may lack more than the usual few tokens.
        if (last - previous > Opening && !isAhead)
            Add(previous);
        if (isAhead)
            Add(previous - Separator - Joint);
        // For another question about the same image.
        Add(ImageCells.End(prompt));
        // Where two texts have parted, a third may. The last common token is left to be decoded, for its logits.
        foreach (var place in (ReadOnlySpan<int>)[common - 1, last - Question])
            if (place - from >= MinSaving)
                Add(place);
        // Nothing will go on from the end of a prompt that is read ahead, and that checkpoint could push out the one that counts.
        if (!isAhead || previous == 0)
            places.Add(last);
        for (var i = places.Count - 1; i >= 0; i--)
            if (ImageCells.WholeLength(prompt[..places[i]]) < places[i])
                places.RemoveAt(i);
        places.Sort();

        void Add(int place)
        {
            if (place >= MinSaving && place < last && !places.Contains(place))
                places.Add(place);
        }
    }
}
