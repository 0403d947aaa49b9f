using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Evaluation.Models;
using Mesh.Inference.Experts;
using Mesh.Inference.Tokenizer;
using Mesh.Training.Scores;

namespace Mesh.Evaluation.Comparison;

/// <summary>A prompt and a good reply to it, as one text.</summary>
/// <param name="Prompt">How many of its tokens are the prompt.</param>
internal sealed record Exchange(EvalText Text, int Prompt);

/// <param name="Scores">The expert's log-probabilities of the exchange's scored tokens.</param>
/// <param name="Text">Its own reply to the prompt, at temperature 0.</param>
internal sealed record Reply(float[] Scores, string Text);

/// <summary>Has one expert score every exchange and answer its prompt.</summary>
/// <param name="tokens">Most tokens of a reply.</param>
internal sealed class Answerer(ModelTokenizer tokenizer, int tokens, IReadOnlyList<Exchange> exchanges) : IMeasure<Reply>
{
    public string Suffix => $"-{tokens}.replies";

    /// <summary>A batch of many sessions costs far less for each token than one session.</summary>
    public int AtOnce => 32;

    /// <exception cref="EvaluationException">The expert refused a question.</exception>
    public Task<Reply[]> RunAsync(ExpertSpec spec, LocalHarness harness, Action progress, CancellationToken cancellationToken) =>
        harness.RunAsync(spec, [.. exchanges.Select(exchange => exchange.Text)], this, _ => progress(), cancellationToken);

    public byte[] Write(Reply[] results) => JsonSerializer.SerializeToUtf8Bytes(results);

    public Reply[]? Read(byte[] file)
    {
        try
        {
            var replies = JsonSerializer.Deserialize<Reply[]>(file);
            var lengths = replies?.Select(reply => reply?.Text is null ? null : reply.Scores?.Length);
            return lengths?.SequenceEqual(exchanges.Select(exchange => (int?)exchange.Text.Scored)) == true ? replies : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public async Task<Reply> AskAsync(LlamaExpert expert, int number, CancellationToken cancellationToken)
    {
        var (exchange, session, request, reply) = (exchanges[number], SessionId.New(), new StepRequest(), new StepReply());
        await StepAsync(0, exchange.Text.Tokens, exchange.Text.Scored);
        var scores = reply.Scores.ToArray();
        var said = new List<int>();
        // The first step goes back to the prompt's last token, which drops the good reply from the expert's cache.
        for (var last = exchange.Text.Tokens[exchange.Prompt - 1]; said.Count < tokens; said.Add(last))
        {
            await StepAsync(exchange.Prompt - 1 + said.Count, [last], 0);
            last = Likeliest(reply.Distributions[0]);
            if (tokenizer.EndTokens.Contains(last))
                break;
        }
        expert.Release(session);
        return new(scores, tokenizer.Decode([.. said]));

        async Task StepAsync(int position, int[] more, int scored)
        {
            request.Reset(session, request.Turn + 1, position);
            request.Append(more);
            request.Scores = scored;
            await expert.StepAsync(request, reply, cancellationToken);
            if (reply.Status != StepStatus.Ok || reply.ScoreCount != scored)
                throw new EvaluationException(
                    $"Expert '{expert.Expert}' answered {reply.Status} to question {exchange.Text.Source + 1}, which has {exchange.Prompt} tokens.");
        }
    }

    private static int Likeliest(SparseDistribution distribution)
    {
        var best = 0;
        for (var i = 1; i < distribution.Count; i++)
            if (distribution.LogProbabilities[i] > distribution.LogProbabilities[best])
                best = i;
        return distribution.Ids[best];
    }
}
