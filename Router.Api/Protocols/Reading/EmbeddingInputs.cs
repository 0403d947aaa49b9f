using Mesh.Contracts.Requests;
using Mesh.Contracts.Servers;
using Mesh.Pools;
using Mesh.Serving.Requests;

namespace Router.Api.Protocols.Reading;

/// <summary>The texts of a request to embed, in any API.</summary>
/// <param name="Truncates">A text that is longer than the context is cut. Otherwise it is refused.</param>
internal sealed record EmbeddingInputs(string Field, IReadOnlyList<RawText> Texts, bool Truncates)
{
    /// <summary>Clients of Ollama send all chunks of a document at once.</summary>
    public const int MaxTexts = 16_384;

    /// <summary>In the vectors of one answer.</summary>
    private const long MaxNumbers = 1 << 24;

    /// <summary>As OpenAI and llama-server have them, and with Ollama's <c>truncate</c>.</summary>
    public static EmbeddingInputs Read(in JsonFields body, string field) => new(field, TextInputs.Read(body, field, MaxTexts), body.Flag("truncate"));

    /// <summary>Whether llama-server's <c>embd_normalize</c> asks for vectors that are not normalised.</summary>
    public static bool ReadIsRaw(in JsonFields body) => body.Integer("embd_normalize", -1, int.MaxValue) switch
    {
        null or 2 => false,
        -1 => true,
        _ => throw ApiErrors.Unsupported("embd_normalize", "Unsupported value for 'embd_normalize'. Send 2 for the Euclidean norm, or -1 for none."),
    };

    /// <exception cref="ApiException">Invalid: a text has no tokens or too many, or the answer would be too large.</exception>
    public int[][] Encode(ModelLease model)
    {
        if (model.Card!.Weights is { Width: > 0 and var width } && Texts.Count > MaxNumbers / width)
            throw ApiErrors.Invalid(Field, $"Invalid '{Field}': this model embeds at most {MaxNumbers / width} texts in one request.", "array_above_max_length");
        int[][] texts = [.. Texts.Select(text => Encode(text, model))];
        model.CheckInputs(texts, Field);
        return texts;
    }

    /// <summary>A vector for each text, and the number of their tokens.</summary>
    /// <param name="isRaw">By <see cref="ReadIsRaw"/>.</param>
    /// <exception cref="ApiException">The texts are refused, or nobody could embed them.</exception>
    public async Task<(IReadOnlyList<float[]> Vectors, int Tokens)> EmbedAsync(ModelLease model, bool isRaw, CancellationToken cancellationToken)
    {
        if (model.Tokenizer is not null && Encode(model) is var texts)
            return (await model.EmbedAsync(texts, isRaw, cancellationToken), texts.Sum(text => text.Length));
        if (isRaw)
            throw ApiErrors.Unsupported("embd_normalize", "Unsupported value for 'embd_normalize': a model on another server gives only normalised vectors.");
        var (vectors, tokens) = await model.EmbedAsync(ForServer(), cancellationToken);
        return (vectors, tokens);
    }

    /// <exception cref="ApiException">Invalid: they have token ids.</exception>
    public ServerTexts ForServer() => new("", [.. Texts.Select(text => text.ToText() is { Length: > 0 } some ? some : " ")]) { Truncates = Truncates };

    private int[] Encode(RawText text, ModelLease model)
    {
        var (tokens, most) = (text.Encode(model.RequireTokenizer()), model.Card!.ContextLength);
        // One blank text must not fail a whole batch of documents.
        if (tokens.Length == 0 && text.Parts.Count > 0)
            return model.RequireTokenizer().Encode(" ");
        if (tokens.Length <= most || !Truncates)
            return tokens;
        // Encoders expect their closing token at the end.
        var isClosed = model.RequireTokenizer().Encode("", addSpecial: true) is [.., var closing] && closing == tokens[^1];
        return isClosed ? [.. tokens.AsSpan(0, most - 1), tokens[^1]] : tokens[..most];
    }
}
