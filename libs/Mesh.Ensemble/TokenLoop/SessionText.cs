using Mesh.Contracts.Images;
using Mesh.Contracts.Tokens;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>The tokens of one session and what the mixture gave to each: prompt and answer in one line of positions.</summary>
internal sealed class SessionText
{
    private readonly List<(int Token, float Mixture)> _answer = [];   // all of it, for a slide can be undone
    private int[] _tokens;
    private float[] _mixture;
    private int _anchor, _slidAt, _sharedFrom;

    public SessionText(ReadOnlySpan<int> prompt, IVocabulary? tokenizer = null)
    {
        Vocabulary = new(tokenizer);
        foreach (var token in prompt)
            Vocabulary.Use(token);
        _tokens = new int[prompt.Length + 256];
        _mixture = new float[_tokens.Length];
        // Nobody predicts a cell, or the token behind one.
        if ((ImagesEnd = ImageCells.End(prompt)) > 0)
            _sharedFrom = ImagesEnd + 1;
        Begin(prompt);
    }

    public SessionVocabulary Vocabulary { get; }

    public int Count { get; private set; }

    /// <summary>The position behind the last image; 0 without images. A text with images does not slide.</summary>
    public int ImagesEnd { get; }

    /// <summary>Tokens of the session, those that were forgotten included.</summary>
    public long Appended { get; private set; }

    /// <summary>Tokens of the answer so far, the one that ends it included.</summary>
    public int Answered => _answer.Count;

    /// <summary>How often the window has slid: positions of different epochs name different tokens.</summary>
    public int Epoch { get; private set; }

    /// <summary>Positions below this one name the same token in every epoch.</summary>
    public int Anchor { get; private set; } = int.MaxValue;

    /// <summary>Tokens that the text may have. It is set once, before the first question.</summary>
    public int Window { get; set; }

    /// <summary>Tokens from this position on are the same for every expert; before it, some read the prompt in another markup.</summary>
    public int SharedFrom => Epoch > 0 ? 0 : _sharedFrom;

    public ReadOnlySpan<int> Tokens => _tokens.AsSpan(0, Count);

    public int Last => _tokens[Count - 1];

    /// <summary>The mixture's log-probability of the token at a position; NaN when it is not known.</summary>
    public float Mixture(int position) => _mixture[position];

    /// <summary>A token of the answer, from 0, whether the window still holds it or not.</summary>
    public int Answer(int index) => _answer[index].Token;

    public void SetMixture(int position, float logProbability) => _mixture[position] = logProbability;

    public void Append(int token, float logProbability)
    {
        Vocabulary.Use(token);
        _answer.Add((token, logProbability));
        Place(token, logProbability);
    }

    /// <summary>Takes the text back to where the answer had so many tokens, also behind a slide of the window.</summary>
    /// <param name="prompt">As the text began.</param>
    /// <returns>Positions below this one name the same tokens as before.</returns>
    public int Cut(int answered, ReadOnlySpan<int> prompt)
    {
        var dropped = _answer.Count - answered;
        _answer.RemoveRange(answered, dropped);
        if (Epoch == 0 || answered >= _slidAt)
        {
            (Count, Appended) = (Count - dropped, Appended - dropped);
            return Count;
        }
        var anchor = Anchor;
        Begin(prompt);
        for (var i = 0; i < answered; i++)
        {
            if (Count > Window)
                Slide(_anchor, i);
            Place(_answer[i].Token, _answer[i].Mixture);
        }
        return Math.Min(anchor, Count);
    }

    private void Begin(ReadOnlySpan<int> prompt)
    {
        prompt.CopyTo(_tokens);
        _mixture.AsSpan(0, prompt.Length).Fill(float.NaN);
        (Appended, Count, Epoch, Anchor) = (prompt.Length, prompt.Length, 0, int.MaxValue);
    }

    private void Place(int token, float logProbability)
    {
        if (Count == _tokens.Length)
        {
            Array.Resize(ref _tokens, Count * 2);
            Array.Resize(ref _mixture, Count * 2);
        }
        (_tokens[Count], _mixture[Count]) = (token, logProbability);
        Count++;
        Appended++;
    }

    /// <summary>The position up to which <paramref name="tokens"/>, placed at <paramref name="position"/>, agree with the text.</summary>
    public int AgreesUpTo(int position, ReadOnlySpan<int> tokens) =>
        position > Count ? Count : position + Tokens[position..].CommonPrefixLength(tokens);

    /// <summary>An expert joins that shares the text from here on only.</summary>
    public void ShareFrom(int position) => _sharedFrom = Math.Max(_sharedFrom, position);

    /// <summary>Makes room in a text that has outgrown the window. False: it has, and may not slide.</summary>
    /// <param name="anchor">See <see cref="EnsembleOptions.SlideAnchor"/>.</param>
    public bool Fit(int? anchor)
    {
        if (Count <= Window || ImagesEnd > 0 || anchor is not { } kept)
            return Count <= Window;
        Slide(kept, _answer.Count);
        return true;
    }

    private void Slide(int kept, int answered)
    {
        (_anchor, _slidAt) = (kept, answered);
        var newest = Math.Max(1, Window / 2);
        Anchor = Math.Min(kept, Window / 4);
        _tokens.AsSpan(Count - newest, newest).CopyTo(_tokens.AsSpan(Anchor));
        _mixture.AsSpan(Count - newest, newest).CopyTo(_mixture.AsSpan(Anchor));
        Count = Anchor + newest;
        Epoch++;
    }
}
