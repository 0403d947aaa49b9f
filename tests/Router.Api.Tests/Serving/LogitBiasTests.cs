using System.Text.Json;
using Mesh.Testing;

namespace Router.Api.Tests.Serving;

public sealed class LogitBiasTests
{
    /// <summary>The scores of a prompt are exact, so they tell the bias at which an improbable token takes over.</summary>
    [Fact, Trait("Suite", "Full")]
    public async Task A_raised_token_is_drawn_just_when_its_true_probability_and_the_bias_beat_the_best()
    {
        await using var router = await WholeRouter.StartAsync(Checkout.Model("arithmetic"));
        var (prompt, rare) = (ScriptedWorkers.Tokenizer.Encode("17 + 25 =", addSpecial: true), ScriptedWorkers.Tokenizer.Encode("~")[0]);
        var scored = await LogsAsync(new { model = "arithmetic", prompt = (int[])[.. prompt, rare], max_tokens = 0, echo = true, logprobs = 0 });
        var (log, best) = (scored[scored.GetArrayLength() - 1].GetDouble(), await DrawnAsync(0));

        Assert.InRange(best - log, 13, 99);
        Assert.Equal(best, await DrawnAsync(best - log - 0.4), 0.2);
        Assert.Equal(log, await DrawnAsync(best - log + 0.4), 0.2);

        async Task<double> DrawnAsync(double bias) => (await LogsAsync(
            new { model = "arithmetic", prompt, temperature = 0, max_tokens = 1, logprobs = 0, logit_bias = new Dictionary<int, double> { [rare] = bias } }))[0].GetDouble();

        async Task<JsonElement> LogsAsync(object body) =>
            (await router.AskAsync("/v1/completions", body)).GetProperty("choices")[0].GetProperty("logprobs").GetProperty("token_logprobs");
    }
}
