using System.Text;
using System.Text.Json;
using Mesh.Contracts.Servers;
using Mesh.Servers.Wire;

namespace Mesh.Servers.Programs;

/// <summary>Keeps log-probabilities until their text comes, which a server may hold back.</summary>
internal sealed class PendingTokens(ServerRequest request)
{
    /// <summary>OpenAI's number for a token that cannot occur.</summary>
    private const float Impossible = -9999;
    private List<ServerToken>? _tokens;

    /// <summary>Reads Ollama's list, OpenAI's form for chats, or its form for texts.</summary>
    public void Read(JsonElement given)
    {
        if (request.LogProbabilities is not { } count)
            return;
        foreach (var token in (given.ValueKind == JsonValueKind.Array ? given : given.At("content")).Items())
            (_tokens ??= []).Add(TokenOf(token) with { Top = [.. token.At("top_logprobs").Items().Take(count).Select(TokenOf)] });
        var tops = given.At("top_logprobs").Items().Concat(Enumerable.Repeat(default(JsonElement), int.MaxValue));
        foreach (var (text, value, top) in given.At("tokens").Items().Zip(given.At("token_logprobs").Items(), tops))
            (_tokens ??= []).Add(TokenOf(text.Text(), value) with
            {
                Top = top.Exists() ? [.. top.EnumerateObject().Select(other => TokenOf(other.Name, other.Value)).OrderByDescending(other => other.LogProbability).Take(count)] : [],
            });
    }

    public List<ServerToken>? Take() => Interlocked.Exchange(ref _tokens, null);

    private static ServerToken TokenOf(JsonElement token) => token.At("bytes").Exists()
        ? new([.. token.At("bytes").Items().Select(one => one.GetByte())], ValueOf(token.At("logprob")))
        : TokenOf(token.At("token").Text(), token.At("logprob"));

    private static ServerToken TokenOf(string text, JsonElement value) => new(Encoding.UTF8.GetBytes(text), ValueOf(value));

    private static float ValueOf(JsonElement value) => value.ValueKind == JsonValueKind.Null ? Impossible : Math.Clamp(value.GetSingle(), Impossible, 0);
}
