using System.Security.Cryptography;
using System.Text;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.Experts;
using Mesh.Inference.Tokenizer;
using Mesh.Learning.Questions;
using Mesh.Pools;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Mesh.Templates;
using Microsoft.Extensions.Options;
using Router.Api.Features.Governance.Routing;
using Router.Api.Features.Learning.Answers;
using Router.Api.Settings;
using Router.Api.Workers;

namespace Mesh.Serving;

/// <summary>Makes a <see cref="Completion"/> of checked settings and prompts.</summary>
internal sealed class CompletionFactory(
    MeshSessions sessions, RequestedGates gates, GateReader reader, Guide guide, TokenizerSource tokenizers, IOptions<RouterOptions> limits, TimeProvider time)
{
    private const int IdLength = 29;

    /// <summary>Whether a text has the form of a completion's id.</summary>
    public static bool IsId(string text) => text.Length > IdLength && text.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_');

    /// <param name="turns">The conversation; null for texts.</param>
    /// <param name="write">The conversation as the chat template of another tokenizer has it; null for texts.</param>
    /// <exception cref="ApiException">A prompt is empty, there are more answers than run at a time, or the gate that was asked for cannot be had.</exception>
    public async Task<Completion> CreateAsync(
        HttpContext context, string idPrefix, CompletionSettings settings, ModelTokenizer tokenizer, IReadOnlyList<int[]> prompts, string promptParameter,
        int defaultMaxTokens, Func<ModelTokenizer, int[]>? write = null, IReadOnlyList<ChatTurn>? turns = null)
    {
        if (prompts.Any(p => p.Length == 0))
            throw ApiErrors.Invalid(promptParameter, $"Invalid '{promptParameter}': it has no tokens.", "empty_prompt");
        var answers = prompts.Count * settings.Candidates;
        if (answers > limits.Value.MaxConcurrent)
            throw ApiErrors.Invalid(settings.Candidates > settings.Choices ? "best_of" : "n", $"Invalid '{(settings.Candidates > settings.Choices ? "best_of" : "n")}': {answers} completions in one request. Expected at most {limits.Value.MaxConcurrent}.", "integer_above_max_value");
        if (settings.Sampling.LogitBias?.Keys.FirstOrDefault(t => t >= tokenizer.VocabularySize, -1) is >= 0 and var unknown)
            throw ApiErrors.Invalid("logit_bias", $"Invalid key in 'logit_bias': {unknown}. Expected token ids from 0 to {tokenizer.VocabularySize - 1}.");
        if (settings.LeastTokens > 0 && (settings.Grammar is not null || settings.Tools is not null))
            throw NoLateEnd(settings.LeastTokens == int.MaxValue ? "ignore_eos" : "min_tokens");
        var id = idPrefix + RandomNumberGenerator.GetString("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789", IdLength);
        settings = settings with { Ensemble = await gates.BringAsync(settings.Ensemble, tokenizers.Current.Fingerprint, context.RequestAborted) };
        var session = sessions.Begin(context, id, settings);
        if (prompts is [var prompt])
        {
            var question = GateReader.QuestionOf(turns, prompt, tokenizer);
            if (settings.MaxTokens != 0)
                await reader.ReadAsync(session, question, context.RequestAborted);
            if (settings is { Background: false, Ensemble: null or { SkipsLearning: false } })
                await guide.BeginAsync(session, QuestionReader.Read(question, settings.Tools is not null), prompt, settings.Sampling, context.RequestAborted);
        }
        return new()
        {
            Id = id,
            Session = session,
            Created = time.GetUtcNow().ToUnixTimeSeconds(),
            SystemFingerprint = Fingerprint(tokenizer, session, settings),
            Settings = settings,
            Tokenizer = tokenizer,
            Prompts = prompts,
            PromptFor = write is null || settings.Only is not null ? null : expert => tokenizers.PromptOf(expert, WriteOwn),
            Choices = [.. Enumerable.Range(0, answers).Select(i => new CompletionChoice(i, tokenizer, settings))],
            PromptParameter = promptParameter,
            ContextLength = ContextLength(session.Peers),
            Pieces = () => tokenizers.Pieces(tokenizer),
            MaxTokens = settings.MaxTokens ?? Math.Min(defaultMaxTokens, limits.Value.MaxTokens),
        };

        // Calls have one form in an answer: whoever was taught another reads how the mesh writes them.
        int[]? WriteOwn(ModelTokenizer own) => settings.Tools is null || own.Calls == tokenizer.Calls ? write(own) : null;
    }

    /// <summary>Tokens that a prompt may have and leave room for an answer: what was asked for, up to half the window, or a quarter of it.</summary>
    public int RoomFor(CompletionSettings settings)
    {
        var window = ContextLength(sessions.Peek(settings.Only, settings.Ensemble).Peers);
        return window - Math.Min(settings.MaxTokens ?? window / 4, window / 2);
    }

    private static ApiException NoLateEnd(string parameter) =>
        ApiErrors.Invalid(parameter, $"Invalid '{parameter}': an answer that must have a form, or may call tools, ends where its form does.");

    private static int ContextLength(IEnumerable<ExpertPeer> peers) => peers.Select(p => p.Card.ContextLength).DefaultIfEmpty(int.MaxValue).Min();

    /// <summary>Changes when what answers changes: the tokenizer, the experts, how they are mixed, or the feedback that counts.</summary>
    private static string Fingerprint(ModelTokenizer tokenizer, MeshSession session, CompletionSettings settings)
    {
        var (options, gate) = (session.Current.Options, session.Current.GateModel);
        var peers = session.Peers.Select(p => $"{p.Id}={p.Card.Name}");
        var facts = $"{tokenizer.Fingerprint}|{settings.Only}|{options.K},{options.Gate},{options.Mix},{options.EvidenceDecay},{options.EvidenceWeight},{gate?.Hash}|{string.Join('|', peers)}";
        return "fp_" + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(facts + session.Guidance?.Basis)).AsSpan(0, 5));
    }
}
