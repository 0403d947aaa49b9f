using Mesh.Contracts.Requests;
using Mesh.Contracts.Servers;
using Mesh.Pools;
using Mesh.Serving.Requests;
using Router.Api.Http;

namespace Router.Api.Protocols.Reading;

/// <summary>The texts of a request to embed, in any API.</summary>
/// <param name="Cut">Null: a text that is longer than the context is refused.</param>
internal sealed record EmbeddingInputs(string Field, IReadOnlyList<RawText> Texts, TextCut? Cut)
{
    /// <summary>Clients of Ollama send all chunks of a document at once.</summary>
    public const int MaxTexts = 16_384;

    /// <summary>In the vectors of one answer.</summary>
    private const long MaxNumbers = 1 << 24;

    /// <summary>As OpenAI and llama-server have them.</summary>
    public static EmbeddingInputs Read(in JsonFields body, string field) =>
        new(field, TextInputs.Read(body, field, MaxTexts), TextCut.Read(body, isRanking: false));

    /// <summary>As <see cref="ModelLease.CheckInputs"/>, but the error names the text that is too long.</summary>
    public static void Check(ModelLease model, IReadOnlyList<int[]> texts, string field)
    {
        try
        {
            model.CheckInputs(texts, field);
        }
        catch (ApiException error) when (error.Overflow is { } overflow)
        {
            throw Naming(error, $"{field}[{texts.Index().First(text => text.Item.Length > overflow.Limit).Index}]", "is too long");
        }
    }

    /// <summary>Another server does not tell which text it means.</summary>
    public static async Task<T> AtServerAsync<T>(Task<T> asked, IReadOnlyList<string> texts, string field)
    {
        try
        {
            return await asked;
        }
        catch (ApiException error) when (error.Code == ApiErrors.TooLong)
        {
            throw Naming(error, $"{field}[{texts.Index().MaxBy(text => text.Item.Length).Index}]", "is the longest text");
        }
    }

    /// <summary>Where an API has its own words for a text that is too long, this follows them. Empty for any other error.</summary>
    public static string WhichText(ApiException error) => error is TooLongException named ? $". {named.Advice}" : "";

    /// <summary>Whether llama-server's <c>embd_normalize</c> asks for vectors that are not normalised.</summary>
    public static bool ReadIsRaw(in JsonFields body) => body.Integer("embd_normalize", -1, int.MaxValue) switch
    {
        null or 2 => false,
        -1 => true,
        _ => throw ApiErrors.Unsupported("embd_normalize", "Unsupported value for 'embd_normalize'. Send 2 for the Euclidean norm, or -1 for none."),
    };

    /// <exception cref="ApiException">Invalid: a text has no tokens or too many, or the answer would be too large.</exception>
    public int[][] Encode(ModelLease model, IHeaderDictionary headers)
    {
        if (model.Card!.Weights is { Width: > 0 and var width } && Texts.Count > MaxNumbers / width)
            throw ApiErrors.Invalid(Field, $"Invalid '{Field}': this model embeds at most {MaxNumbers / width} texts in one request.", "array_above_max_length");
        int[][] whole = [.. Texts.Select(text => Encode(text, model))];
        var texts = Array.ConvertAll(whole, text => Cut?.Apply(text, model.RequireTokenizer(), model.Card.ContextLength) ?? text);
        Check(model, texts, Field);
        NameTruncated(headers, whole, texts);
        return texts;
    }

    /// <summary>A vector for each text, and the number of their tokens.</summary>
    /// <param name="isRaw">By <see cref="ReadIsRaw"/>.</param>
    /// <exception cref="ApiException">The texts are refused, or nobody could embed them.</exception>
    public async Task<(IReadOnlyList<float[]> Vectors, int Tokens)> EmbedAsync(
        ModelLease model, bool isRaw, IHeaderDictionary headers, CancellationToken cancellationToken)
    {
        if (model.Tokenizer is not null && Encode(model, headers) is var texts)
            return (await model.EmbedAsync(texts, isRaw, cancellationToken), texts.Sum(text => text.Length));
        if (isRaw)
            throw ApiErrors.Unsupported("embd_normalize", "Unsupported value for 'embd_normalize': a model on another server gives only normalised vectors.");
        var forServer = ForServer();
        var (vectors, tokens) = await AtServerAsync(AskServerAsync(model, forServer, headers, cancellationToken), forServer.Texts, Field);
        return (vectors, tokens);
    }

    /// <summary>Has another server embed or rank texts, and tells the client how many were cut.</summary>
    public static async Task<ServerVectors> AskServerAsync(ModelLease model, ServerTexts texts, IHeaderDictionary headers, CancellationToken cancellationToken)
    {
        var vectors = await model.EmbedAsync(texts, cancellationToken);
        LossHeaders.Set(headers, LossHeaders.TruncatedInputs, vectors.Truncated);
        return vectors;
    }

    /// <summary>Tells the client how many texts were cut.</summary>
    public static void NameTruncated(IHeaderDictionary headers, int[][] whole, int[][] read) =>
        LossHeaders.Set(headers, LossHeaders.TruncatedInputs, whole.Zip(read).Count(text => text.Second.Length < text.First.Length));

    /// <exception cref="ApiException">Invalid: they have token ids.</exception>
    public ServerTexts ForServer() =>
        new("", [.. Texts.Select(text => text.ToText() is { Length: > 0 } some ? some : " ")]) { Truncates = Cut is not null };

    /// <summary>Names the limits that this model's server will not keep.</summary>
    public static void Warn(IHeaderDictionary headers, ModelLease model, TextCut? cut) =>
        WarningHeader.Add(headers, model.Tokenizer is null ? cut?.NotForServers ?? [] : []);

    private static TooLongException Naming(ApiException error, string path, string fault) =>
        new(error, $"'{path}' {fault}. Set 'truncate' to true to have it cut.") { Overflow = error.Overflow };

    private static int[] Encode(RawText text, ModelLease model)
    {
        var tokens = text.Encode(model.RequireTokenizer());
        // One blank text must not fail a whole batch of documents.
        return tokens.Length == 0 && text.Parts.Count > 0 ? model.RequireTokenizer().Encode(" ") : tokens;
    }

    private sealed class TooLongException(ApiException error, string advice)
        : ApiException(error.Kind, $"{error.Message} {advice}", error.Parameter, error.Code)
    {
        public string Advice => advice;
    }
}
