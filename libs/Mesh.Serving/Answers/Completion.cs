using System.Collections.Concurrent;
using Mesh.Chat.Thoughts;
using Mesh.Chat.Tools;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Tokens;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Grammar.Machine;
using Mesh.Grammar.Tokens;
using Mesh.Inference.Tokenizer;
using Mesh.Serving.Requests;
using Router.Api.Features.Governance.Routing;
using Router.Api.Features.Labels;

namespace Mesh.Serving.Answers;

/// <summary>One accepted request: everything its chunks repeat, and its answers.</summary>
internal sealed class Completion
{
    public required string Id { get; init; }
    public required long Created { get; init; }
    public required string SystemFingerprint { get; init; }
    public required CompletionSettings Settings { get; init; }
    public required ModelTokenizer Tokenizer { get; init; }
    public required MeshSession Session { get; init; }

    /// <summary>One for each prompt; every prompt has <see cref="CompletionSettings.Candidates"/> answers, in order.</summary>
    public required IReadOnlyList<int[]> Prompts { get; init; }

    /// <summary>The prompt of an expert that reads the conversation in a markup of its own; null for a text, which is the same for all.</summary>
    public Func<ExpertPeer, OwnPrompt?>? PromptFor { get; init; }

    public required IReadOnlyList<CompletionChoice> Choices { get; init; }

    /// <summary>The field that an over-long prompt is blamed on.</summary>
    public required string PromptParameter { get; init; }

    /// <summary>Most tokens of one answer.</summary>
    public required int MaxTokens { get; init; }

    /// <summary>Tokens that the window of the experts has room for, prompt included.</summary>
    public required int ContextLength { get; init; }

    /// <summary>Known before anything is generated, from the parts of the request.</summary>
    public AnswerLabel? Label { get; set; }

    /// <summary>Once all answers are there: see <see cref="Mesh.Governance.Acts.AnswerStatement.Texts"/>.</summary>
    public List<string> TextHashes { get; } = [];

    /// <summary>What each expert weighed in all tokens together, where the request asks for a receipt.</summary>
    public ConcurrentDictionary<ExpertId, double> Weights { get; } = new();

    /// <summary>JSON, where the request asks for one and people govern.</summary>
    public byte[]? Receipt { get; set; }

    /// <summary>When the first token of any answer came, by the router's clock; 0 before.</summary>
    public long FirstTokenAt { get; set; }

    /// <summary>Made on first use by a constraint.</summary>
    public required Func<PieceIndex> Pieces { get; init; }

    /// <summary>The answers to send: of each prompt's candidates the most probable ones.</summary>
    public IEnumerable<CompletionChoice> Best => Settings.Candidates == Settings.Choices ? Choices
        : Choices.Chunk(Settings.Candidates).SelectMany(c => c.OrderByDescending(choice => choice.MeanLogProbability).Take(Settings.Choices));

    public bool IsFinished => Choices.All(c => c.Finish != FinishReason.None);

    /// <summary>Of all tokens of all answers; null when there are none.</summary>
    public double? MeanLogProbability => Choices.Sum(c => c.Drawn) is > 0 and var drawn ? Choices.Sum(c => c.MeanLogProbability * c.Drawn) / drawn : null;

    public int PromptTokens => Prompts.Sum(p => p.Length);

    /// <summary>Of <see cref="PromptTokens"/>. The answers to one prompt share its work, so the least of them counts.</summary>
    public int CachedTokens => Choices.Chunk(Settings.Candidates).Sum(answers => answers.Min(c => c.CachedTokens));

    public int CompletionTokens => Choices.Sum(c => c.TokenCount);

    /// <summary>Of <see cref="CompletionTokens"/>, those of thoughts.</summary>
    public int ThoughtTokens => Choices.Sum(c => c.ThoughtTokens);

    public int[] PromptOf(CompletionChoice choice) => Prompts[choice.Index / Settings.Candidates];

    public GenerationRequest RequestFor(CompletionChoice choice)
    {
        var sampling = Settings.Sampling;
        var prompt = PromptOf(choice);
        return new()
        {
            Prompt = prompt,
            PromptOf = PromptFor,
            // Answers to one prompt must differ though they share a seed.
            Sampling = sampling.Seed is { } seed ? sampling with { Seed = unchecked(seed + choice.Index % Settings.Candidates) } : sampling,
            MaxTokens = MaxTokens,
            EndTokens = Settings.StopTokens.Count == 0 ? Tokenizer.EndTokens : Tokenizer.EndTokens.Union(Settings.StopTokens).ToHashSet(),
            Only = Settings.Only,
            Routing = Session,
            NewConstraint = () => Constrain(Math.Min(MaxTokens, ContextLength - prompt.Length)),
            Hold = Settings.Stream ? Settings.Hold : 0,
            TakesBack = Settings.TakesBack,
            Answer = Id,
            // A prompt that is scored first was computed by this very request.
            OnCached = Settings is { Echo: true, LogProbabilities: not null } ? null : tokens => choice.CachedTokens = tokens,
            Trace = Settings.Trace,
            TopLogProbabilities = Settings.LogProbabilities ?? 0,
        };
    }

    private ITokenConstraint? Constrain(int maxTokens)
    {
        if (Settings.Tools is not { } tools)
            return Settings.Grammar is { } grammar ? new JsonTokenConstraint(Tokenizer, Pieces(), grammar, maxTokens)
                : Settings.LeastTokens > 0 ? new LateEndConstraint(Tokenizer, Settings.LeastTokens)
                : null;
        var markup = CallMarkup.Of(Tokenizer);
        if (!tools.IsForced && Settings.Grammar is { } answer)
            return Hold(CallGrammar.Beside(answer, tools, markup), maxTokens);
        var calls = CallGrammar.Of(tools, markup);
        if (tools.IsForced)
        {
            var forced = Hold(calls, maxTokens);
            forced.Feed(markup.Opening);   // the prompt has it
            return forced;
        }
        var start = new CallStart(tools, markup, isFirst: false);
        return Settings.Thoughts is { } thoughts ? new ThoughtConstraint(new(thoughts, keepsMarks: true), MayCall, maxTokens) : MayCall(maxTokens);

        ToolTokenConstraint MayCall(int most) => new(markup.Spelling, start, left => Hold(calls, left), most);

        JsonTokenConstraint Hold(Rule rule, int most) => new(Tokenizer, Pieces(), rule, most, markup.Spelling);
    }
}
