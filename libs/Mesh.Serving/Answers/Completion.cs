using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.TokenLoop;
using Mesh.Serving.Requests;
using Mesh.Templates;

namespace Mesh.Serving.Answers;

/// <summary>The answer to one request: what all its chunks repeat, and its choices. Only the runner and the source change it.</summary>
public sealed class Completion
{
    private readonly AnswerRun _run;

    /// <param name="run">The run of the answer, or of its first part.</param>
    internal Completion(AnswerRun run, ImmutableArray<ImmutableArray<int>> prompts, TimeProvider time)
    {
        (_run, Prompts, Created, CreatedAt, SystemFingerprint) = (run, prompts, time.GetUtcNow().ToUnixTimeSeconds(), time.GetTimestamp(), Fingerprint(run));
        Created = Request.Round?.Created ?? Created;
        if (Request.Begun?.Origin is { } origin)
            (Created, SystemFingerprint) = (origin.Created, origin.Fingerprint);
        Settings = run.Plan.Settings;
        Choices = [.. Enumerable.Range(0, Prompts.Length * Settings.Candidates)
            .Select(i => new CompletionChoice(i, run.Model.Tokenizer, Settings, run.Plan.Reasoning, time))];
    }

    public string Id => _run.Plan.Id;

    /// <summary>The request as the model reads it.</summary>
    public AnswerRequest Request => _run.Plan.Request;

    /// <summary>What of the request has no effect with this model. Another server gets the whole schemas.</summary>
    public IEnumerable<string> Ignored =>
        (Tokenizer is null ? Settings.NotForServers : Settings.Form.DroppedKeywords).Concat(Request.LeavesOutImages ? ["images"] : []);

    internal AnswerRun Run => _run;

    internal bool IsOfAdmin { get; init; }

    /// <summary>Unix seconds.</summary>
    public long Created { get; }

    /// <summary>The same moment as a timestamp of the router's clock.</summary>
    public long CreatedAt { get; }

    /// <summary>When the first token of any answer came, by the router's clock; 0 before.</summary>
    public long FirstTokenAt { get; internal set; }

    /// <summary>Changes when what answers changes: the tokenizer, the experts, how they are mixed, or the feedback that counts.</summary>
    public string SystemFingerprint { get; }

    public CompletionSettings Settings { get; internal set; }

    /// <summary>The tokens of the other answers of a consensus or a race.</summary>
    public (int PromptTokens, int CompletionTokens) Discarded { get; internal set; }

    /// <summary>Another family may answer the next request for this model, so token ids cannot be sent back.</summary>
    public bool IsOfAnyFamily { get; internal set; }
    /// <inheritdoc cref="Pools.ModelLease.Fallback"/>
    public FallbackReport? Fallback => _run.Model.Fallback;

    /// <summary>Null where its source, or that of its first part, has no token ids. The prompt's size may then come last.</summary>
    public ITokenizer? Tokenizer => _run.Model.Tokenizer;

    /// <inheritdoc cref="Pools.ModelPool.Family"/>
    public string Family => _run.Model.Pool.Family;

    /// <inheritdoc cref="AnswerPlan.Prompts"/>
    public ImmutableArray<ImmutableArray<int>> Prompts { get; }

    public IReadOnlyList<CompletionChoice> Choices { get; private set; }

    /// <summary>It may grow until the first token, and with each part.</summary>
    public PromptLoss Loss => Choices.Aggregate(_run.Plan.Loss, (loss, choice) => loss.Max(choice.Loss));

    /// <summary>Whether thoughts can come before its text.</summary>
    public bool MayThink => _run.Plan.Reasoning is not null || Tokenizer is null;

    /// <inheritdoc cref="Pools.ModelLease.Halted"/>
    public CancellationToken Halted => _run.Model.Halted;

    /// <summary>The answers to send: of each prompt's candidates the most probable ones.</summary>
    public IEnumerable<CompletionChoice> Best => Settings.Candidates == Settings.Choices ? Choices
        : Choices.Chunk(Settings.Candidates).SelectMany(c => c.OrderByDescending(choice => choice.MeanLogProbability).Take(Settings.Choices));

    public bool IsFinished => Choices.All(c => c.Finish != FinishReason.None);

    /// <summary>Of all tokens of all answers; null when there are none.</summary>
    public double? MeanLogProbability => Choices.Sum(c => c.Drawn) is > 0 and var drawn ? Choices.Sum(c => c.MeanLogProbability * c.Drawn) / drawn : null;

    public int PromptTokens => Choices.Chunk(Settings.Candidates).Sum(answers => answers.Max(PromptTokensOf));

    /// <summary>Of <see cref="PromptTokens"/>. The answers to one prompt share its work, so the least of them counts.</summary>
    public int CachedTokens => Choices.Chunk(Settings.Candidates).Sum(answers => answers.Min(c => c.CachedTokens));

    public int CompletionTokens => Choices.Sum(c => c.TokenCount);

    /// <summary>Of <see cref="CompletionTokens"/>, those of thoughts.</summary>
    public int ThoughtTokens => Choices.Sum(c => c.ThoughtTokens);

    /// <summary>What the client is told: these tokens, and those of the rounds before.</summary>
    public TokenUsage Usage
    {
        get
        {
            var (prompt, cached, completion, thought) = Request.Round?.Earlier ?? default;
            var (accepted, rejected) = Request.Round?.Earlier.Predicted ?? default;
            return new(prompt + PromptTokens, cached + CachedTokens, completion + CompletionTokens, thought + ThoughtTokens)
            {
                // A stop string can cut accepted tokens off.
                Predicted = (accepted + Choices.Sum(c => Math.Min(c.Predicted.Accepted, c.TokenCount)), rejected + Choices.Sum(c => c.Predicted.Rejected)),
            };
        }
    }

    public ReadOnlySpan<int> PromptOf(CompletionChoice choice) => Prompts[choice.Index / Settings.Candidates].AsSpan();

    /// <summary>The prompt without memories. A client that sent those back would keep them after their deletion.</summary>
    public IReadOnlyList<int> OriginalPromptOf(CompletionChoice choice) => _run.Plan.Request.Added is { } added ? added.OriginalTokens ?? [] : PromptOf(choice).ToArray();

    public int PromptTokensOf(CompletionChoice choice) => PromptOf(choice) is { IsEmpty: false } prompt ? prompt.Length : choice.ServerPromptTokens;

    /// <summary>Of a prompt that is no conversation.</summary>
    public string PromptTextOf(CompletionChoice choice) =>
        _run.Plan.Request.Added?.OriginalText ?? _run.Plan.ForServers?[choice.Index / Settings.Candidates].Prompt ?? Tokenizer!.DecodeWhole(PromptOf(choice));

    /// <summary>Swaps choices with another sample of the same request, and takes its sampling.</summary>
    internal void Exchange(Completion other)
    {
        (Choices, other.Choices, Settings) = (other.Choices, Choices, other.Settings);
        FirstTokenAt = other.FirstTokenAt == 0 ? FirstTokenAt : other.FirstTokenAt;
    }

    private static string Fingerprint(AnswerRun run)
    {
        var (model, options, gate) = (run.Model, run.Routing.Current.Options, run.Routing.Current.GateModel);
        var peers = string.Join('|', run.Writers.Select(p => $"{p.Id}={p.Card.Name}"));
        var facts = $"{model.Tokenizer?.Fingerprint}|{model.Only}|{options.K},{options.Gate},{options.Mix},{options.EvidenceDecay},{options.EvidenceWeight},{gate?.Hash}|{peers}";
        return "fp_" + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(facts + run.Basis)).AsSpan(0, 5));
    }
}
