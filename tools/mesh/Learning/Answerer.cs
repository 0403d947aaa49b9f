using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Inference.Experts;
using Mesh.Inference.Tokenizer;
using Mesh.Tool.Eval;
using Mesh.Training.Scores;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Tool.Learning;

/// <summary>A prompt and a good reply to it, as one text.</summary>
/// <param name="Prompt">How many of its tokens are the prompt.</param>
internal sealed record Exchange(EvalText Text, int Prompt);

/// <param name="Scores">The expert's log-probabilities of the exchange's scored tokens.</param>
/// <param name="Text">Its own reply to the prompt, at temperature 0.</param>
internal sealed record Reply(float[] Scores, string Text);

/// <summary>Has one expert score every exchange and answer its prompt. What it has answered is kept in a file and not asked again.</summary>
/// <param name="tokens">Most tokens of a reply.</param>
/// <param name="cache">Folder for the files; null keeps none.</param>
internal sealed class Answerer(ModelTokenizer tokenizer, int tokens, string? cache)
{
    /// <summary>A batch of many sessions costs far less for each token than one session.</summary>
    private const int Sessions = 32;

    /// <exception cref="EvalException">The expert refused a question.</exception>
    public async Task<Reply[]> RunAsync(ExpertSpec spec, IReadOnlyList<Exchange> exchanges, Action<int> progress, CancellationToken cancellationToken)
    {
        var kept = cache is null ? null : Path.Combine(cache, $"{Scorer.NameOf(spec, [.. exchanges.Select(e => e.Text)])}-{tokens}.replies");
        if (Read(kept, exchanges) is { } known)
        {
            progress(known.Length);
            return known;
        }
        await using var expert = await LlamaExpert.LoadAsync(spec, new(), NullLogger.Instance, cancellationToken: cancellationToken);
        var replies = new Reply[exchanges.Count];
        await Parallel.ForAsync(0, replies.Length, new ParallelOptions { MaxDegreeOfParallelism = Sessions, CancellationToken = cancellationToken }, async (number, token) =>
        {
            replies[number] = await AskAsync(expert, exchanges[number], token);
            progress(1);
        });
        if (kept is not null)
        {
            Directory.CreateDirectory(cache!);
            await File.WriteAllTextAsync(kept, JsonSerializer.Serialize(replies), cancellationToken);
        }
        return replies;
    }

    /// <summary>Null also for a file that was cut off.</summary>
    private static Reply[]? Read(string? path, IReadOnlyList<Exchange> exchanges)
    {
        try
        {
            var replies = File.Exists(path) ? JsonSerializer.Deserialize<Reply[]>(File.ReadAllBytes(path)) : null;
            return replies is not null && replies.Select(r => r?.Text is null ? null : r.Scores?.Length).SequenceEqual(exchanges.Select(e => (int?)e.Text.Scored)) ? replies : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private async Task<Reply> AskAsync(LlamaExpert expert, Exchange exchange, CancellationToken cancellationToken)
    {
        var (session, request, reply) = (SessionId.New(), new StepRequest(), new StepReply());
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
                throw new EvalException($"Expert '{expert.Expert}' answered {reply.Status} to question {exchange.Text.Source + 1}, which has {exchange.Prompt} tokens.");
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
