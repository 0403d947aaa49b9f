using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Tokens;
using Mesh.Pools.Queueing;
using Mesh.Serving.Hosted;
using Mesh.Templates;

namespace Mesh.Serving.Requests;

/// <summary>A request for text, whichever API it came by. It is plain data: nothing in it depends on the model.</summary>
/// <param name="IdPrefix">The answer's id begins with it, such as <c>chatcmpl-</c>.</param>
public sealed record AnswerRequest(string IdPrefix, AnswerInput Input, CompletionSettings Settings)
{
    /// <summary>The answer's id, where the client must have it before the model is loaded. Null: the plan makes one.</summary>
    public string? Id { get; init; }

    /// <inheritdoc cref="Requester.Caller"/>
    public string? Caller { get; init; }

    public Requester Requester => new(Caller, Settings is { Tier: ServiceTier.Flex or ServiceTier.Batch } or { Kind: RequestKind.ReadAhead })
    {
        IsBatch = Settings.Tier == ServiceTier.Batch,
    };

    /// <summary>The values that the input is made of, for their labels. Prompts without a conversation are added as the model reads them.</summary>
    public IReadOnlyList<RequestPart> Parts { get; init; } = [];

    /// <summary>Most tokens of an answer where the settings name none.</summary>
    public int DefaultMaxTokens { get; init; } = int.MaxValue;

    /// <summary>Most tokens of an answer, whatever the settings or a Modelfile name.</summary>
    public int TokenCeiling { get; init; } = int.MaxValue;

    /// <summary>The memories that the router has put into <see cref="Input"/>.</summary>
    public AddedTexts? Added { get; init; }

    /// <summary>The same request with fewer memories, or for any machine. It is answered if the model cannot take this one.</summary>
    public AnswerRequest? Fallback { get; init; }

    /// <summary>Its texts are for its caller alone. They are not observed, asked again or saved to disk.</summary>
    public bool IsPrivate { get; init; }

    /// <summary>The user's <see cref="CacheScope.Owner"/>; 0 where no user asks.</summary>
    public ulong CacheOwner { get; init; }

    /// <summary>It differs for each user, and for each of their <see cref="CompletionSettings.CacheSalt"/>s.</summary>
    internal ulong SaltedOwner => Settings.CacheSalt is { } salt ? CacheScope.OwnerOf($"{CacheOwner} {salt}") : CacheOwner;

    /// <summary>The session that the request belongs to, where the client names one.</summary>
    public string? Session { get; init; }

    /// <summary>Set by the router alone, where it repeats a question to compare the sides of a canary.</summary>
    public CanarySide? Canary { get; init; }

    /// <summary>Set where this router goes on with a stream that another has begun.</summary>
    public BegunAnswer? Begun { get; init; }

    /// <summary>The tools that the mesh runs for it. Null: its API has none.</summary>
    public HostedRequest? Hosted { get; init; }

    /// <summary>Set where it is one of the model's turns in a request with <see cref="Hosted"/> tools.</summary>
    public ToolRound? Round { get; init; }

    /// <summary>The files of the input's images, in their order. Empty until the request is planned, and for a model without a projector.</summary>
    public IReadOnlyList<ImageFile> Images { get; init; } = [];

    /// <summary>The model reads a note in the place of at least one image.</summary>
    public bool LeavesOutImages { get; init; }

    /// <summary>The same request, kept off untrusted machines.</summary>
    public AnswerRequest AtHome() => this with { Settings = Settings with { Ensemble = (Settings.Ensemble ?? new()) with { OwnMachines = true } } };
}

/// <summary>What a round takes over from those before it.</summary>
/// <param name="Created">Of the first round, in Unix seconds. Null: this is the first.</param>
public sealed record ToolRound(long? Created, TokenUsage Earlier);

/// <param name="Cached">Of <paramref name="Prompt"/>.</param>
/// <param name="Thought">Of <paramref name="Completion"/>.</param>
public readonly record struct TokenUsage(int Prompt, int Cached, int Completion, int Thought)
{
    /// <summary>Drafts from the request's prediction. The accepted ones are of <see cref="Completion"/>, and the rejected ones count nowhere else.</summary>
    public (int Accepted, int Rejected) Predicted { get; init; }
}

/// <summary>The side of a proposal's canary that must answer.</summary>
public sealed record CanarySide(string Proposal, bool IsCandidate);

/// <summary>What the model reads.</summary>
/// <param name="Field">The field of the request that an empty or over-long prompt is blamed on.</param>
public abstract record AnswerInput(string Field)
{
    /// <summary>All its images, in their order.</summary>
    public IEnumerable<ImagePart> Images => this switch
    {
        Chat chat => chat.Turns.SelectMany(turn => turn.Images),
        Text text => text.Texts.SelectMany(one => one.Images),
        _ => [],
    };

    /// <param name="change">Is called for each of <see cref="Images"/>, in their order.</param>
    public AnswerInput WithImages(Func<ImagePart, ImagePart> change) => this switch
    {
        Chat chat => chat with { Turns = [.. chat.Turns.Select(turn => turn with { Images = [.. turn.Images.Select(change)] })] },
        Text text => text with { Texts = [.. text.Texts.Select(one => one with { Images = [.. one.Images.Select(change)] })] },
        _ => this,
    };

    /// <summary>A conversation, which each model's chat template writes.</summary>
    /// <param name="Truncates">The oldest turns are left out where it does not fit.</param>
    public sealed record Chat(string Field, IReadOnlyList<ChatTurn> Turns, ChatEnd End = ChatEnd.NewAnswer, bool Truncates = false) : AnswerInput(Field)
    {
        /// <summary>The tokens of an earlier prompt and its answer, which the turns follow.</summary>
        public RawText? Before { get; init; }

        /// <summary>The client gets token ids that it may send back, so no other family may answer.</summary>
        public bool KeepsFamily { get; init; }
    }

    /// <summary>Texts to go on with; each gets answers of its own.</summary>
    public sealed record Text(string Field, IReadOnlyList<RawText> Texts) : AnswerInput(Field)
    {
        /// <summary>A text that does not fit keeps so many of its first tokens, and its end. Null: it is refused.</summary>
        public int? KeptStart { get; init; }
    }

    /// <summary>What is missing between two texts.</summary>
    /// <param name="Files">Other files of the same project.</param>
    public sealed record Infill(string Field, string Before, string Behind, IReadOnlyList<(string Name, string Text)> Files) : AnswerInput(Field)
    {
        /// <summary>It follows <see cref="Before"/>. As in every raw prompt, its control tokens are read as such.</summary>
        public string Prompt { get; init; } = "";
    }
}

/// <summary>A text that no template writes: pieces of text and token ids that follow each other.</summary>
/// <param name="Path">Its place in the request, for errors.</param>
/// <param name="Parts">Each a text, or else a token id that is not checked yet.</param>
/// <param name="ReadsMarkup">Control tokens that are written out in it are read as such.</param>
public sealed record RawText(string Path, IReadOnlyList<(string? Text, int Token)> Parts, bool ReadsMarkup = false)
{
    /// <summary>The images in the text, in their order. With any, <see cref="Parts"/> is one text.</summary>
    public IReadOnlyList<ImagePart> Images { get; init; } = [];

    public static RawText Of(string path, string text, bool readsMarkup = false) => new(path, [(text, 0)], readsMarkup);

    /// <summary>The text for another server.</summary>
    /// <exception cref="ApiException">Invalid: it has token ids.</exception>
    public string ToText() => string.Concat(Parts.Select(part => part.Text ?? throw ApiErrors.NoTokenizer(Path)));

    /// <summary>With the begin token, where it starts with text and the model wants one.</summary>
    /// <exception cref="ApiException">Invalid: an id is no token of this vocabulary.</exception>
    public int[] Encode(IVocabulary tokenizer, bool addSpecial = true)
    {
        if (Images is [{ Tokens: not null }, ..])
            return [.. ImagePart.Split(Parts[0].Text!, Images)
                .SelectMany((text, i) => (i > 0 ? Images[i - 1].Tokens! : []).Concat(tokenizer.Encode(text, addSpecial && i == 0, ReadsMarkup)))];
        var tokens = new List<int>();
        foreach (var (i, (text, token)) in Parts.Index())
            if (text is not null)
                tokens.AddRange(tokenizer.Encode(text, addSpecial: addSpecial && i == 0, parseSpecial: ReadsMarkup));
            else
                tokens.Add(token >= 0 && token < tokenizer.VocabularySize ? token : throw ApiErrors.UnknownToken(Path, i, tokenizer.VocabularySize));
        return [.. tokens];
    }
}
