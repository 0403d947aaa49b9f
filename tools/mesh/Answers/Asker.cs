using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Tool.Governance;

namespace Mesh.Tool.Answers;

/// <summary>One answer of a running mesh.</summary>
/// <param name="Asked">Experts asked, summed over the tokens: the passes that it took.</param>
/// <param name="Mixed">Tokens for which more than one expert was asked.</param>
/// <param name="Likelihood">Mean log-probability of a token, in nats.</param>
/// <param name="Leader">The expert with the most weight over all tokens.</param>
internal sealed record Reply(string Text, int Tokens, int Asked, int Mixed, double Likelihood, string? Leader);

/// <summary>Asks as any client does, so that what is measured is what people get. Feedback has no say.</summary>
/// <param name="mostTokens">Of an answer.</param>
internal sealed class Asker(GovernanceClient router, int mostTokens)
{
    private const double Temperature = 0.7;

    /// <summary>Many long answers at a time on a small machine.</summary>
    private static readonly TimeSpan Longer = TimeSpan.FromMinutes(10);

    /// <param name="attempt">0 is the answer at temperature 0. Any other is drawn, with this seed.</param>
    public async Task<Reply> AskAsync(string model, string question, int attempt, CancellationToken cancellationToken)
    {
        var request = JsonSerializer.Serialize(new
        {
            model,
            messages = new[] { new { role = "user", content = question } },
            temperature = attempt == 0 ? 0 : Temperature,
            seed = attempt,
            max_tokens = mostTokens,
            mesh = new { trace = true, learning = false },
        });
        var choice = router.Read(await router.PostAsync("v1/chat/completions", request, cancellationToken, Longer), ChatJson.Default.Chat).Choices.Single();
        var tokens = choice.Mesh?.Tokens ?? [];
        var weights = tokens.SelectMany(token => token.Votes).AggregateBy(vote => vote.Expert, 0.0, (sum, vote) => sum + vote.Weight);
        return new(
            choice.Message.Content ?? "", tokens.Length, tokens.Sum(token => token.Votes.Length), tokens.Count(token => token.Votes.Length > 1),
            tokens.Average(token => token.Logprob) ?? double.MinValue, weights.OrderByDescending(weight => weight.Value).FirstOrDefault().Key);
    }

    internal sealed record Chat(Choice[] Choices);

    internal sealed record Choice(Said Message, Trace? Mesh = null);

    internal sealed record Said(string? Content = null);

    internal sealed record Trace(Token[]? Tokens = null);

    internal sealed record Token(Vote[] Votes, double? Logprob = null);

    internal sealed record Vote(string Expert, double Weight);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, RespectRequiredConstructorParameters = true, RespectNullableAnnotations = true)]
[JsonSerializable(typeof(Asker.Chat))]
internal sealed partial class ChatJson : JsonSerializerContext;
