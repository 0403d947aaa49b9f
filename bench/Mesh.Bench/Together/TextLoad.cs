using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Bench.Running;

namespace Mesh.Bench.Together;

/// <summary>Asks the mesh to go on with texts of random tokens, so that nothing of them is in a cache. It drafts nothing, so that every token is one decode.</summary>
/// <param name="vocabulary">Tokens with lower numbers are in the model's vocabulary; those under 1,000 are left out, as control tokens stand there.</param>
internal sealed class TextLoad(HttpClient server, int vocabulary, int seed, string model = "mesh")
{
    private const int FirstToken = 1000, PromptTokens = 4;
    private readonly Random _random = new(seed);

    /// <summary>From the first token to the last: bare loops read no prompt either.</summary>
    public async Task<double> TokensPerSecondAsync(int tokens)
    {
        var prompt = Enumerable.Range(0, PromptTokens).Select(_ => _random.Next(FirstToken, vocabulary)).ToArray();
        using var request = new HttpRequestMessage(HttpMethod.Post, "/completion")
        {
            Content = JsonContent.Create(new { model, prompt, n_predict = tokens, temperature = 0, ignore_eos = true, stream = true, mesh = new { speculation = 0 } }),
        };
        using var response = await server.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        if (!response.IsSuccessStatusCode)
            throw new BenchException($"{server.BaseAddress} answers with {(int)response.StatusCode}: {await response.Content.ReadAsStringAsync()}");
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync());
        var (generated, clock) = (0, new Stopwatch());
        while (await lines.ReadLineAsync() is { } line)
            if (line.StartsWith("data: {", StringComparison.Ordinal))
            {
                clock.Start();
                generated = JsonElement.Parse(line["data: ".Length..]).GetProperty("tokens_predicted").GetInt32();
            }
        return generated == tokens ? (tokens - 1) / clock.Elapsed.TotalSeconds : throw new BenchException($"{server.BaseAddress} made {generated} tokens instead of {tokens}.");
    }
}
