using Mesh.Contracts.Steps;
using Mesh.Inference.Experts;
using Mesh.Sampling;

namespace Mesh.Inference.Tests.Decoding;

/// <summary>An answer that sends each continuation back as drafts, at a depth of 3.</summary>
internal sealed record DraftedAnswer(int[] Tokens, int Drafts, int Accepted)
{
    private const ulong Key = 7;

    /// <summary>In nats. The shape of a batch changes how sums are rounded, which may decide a tie.</summary>
    private const float Rounding = 0.05f;

    /// <summary>Small letters, in the vocabulary of the tiny models.</summary>
    public static int[] Prompt(int length, int seed = 0) => new Random(seed).GetItems<int>([.. Enumerable.Range(98, 24)], length);

    public static Task<DraftedAnswer> OfAsync(LlamaExpert expert, int[] prompt, int count, float temperature = 0) =>
        OfAsync(new Session(expert), prompt, count, temperature);

    public static async Task<DraftedAnswer> OfAsync(Session session, int[] prompt, int count, float temperature = 0)
    {
        var (text, drafts, drafted, accepted) = (prompt.ToList(), Array.Empty<int>(), 0, 0);
        for (var from = 0; text.Count < prompt.Length + count; from = text.Count - 1)
        {
            var reply = await session.StepAsync(
                from, [.. text[from..], .. drafts], drafts.Length, continuation: 4, draws: (temperature, Key));
            Assert.Equal(StepStatus.Ok, reply.Status);
            for (var place = 0; ; place++, accepted++)
            {
                text.Add(Draw(reply.Distributions[place], text.Count, temperature));
                if (place == drafts.Length || text[^1] != drafts[place])
                    break;
            }
            drafted += drafts.Length;
            drafts = [.. reply.Continuation.ToArray().Skip(1).Take(prompt.Length + count - text.Count - 1)];
        }
        session.Release();
        return new([.. text[prompt.Length..]], drafted, accepted);
    }

    /// <summary>Plain steps draw each of its tokens too, but for a tie.</summary>
    public async Task AssertPlainAsync(Session session, int[] prompt, float temperature = 0)
    {
        await session.StepAsync(0, prompt);
        foreach (var (i, token) in Tokens.Index())
        {
            Assert.Equal(token, Draw(session.Reply.Distributions[0], prompt.Length + i, temperature, favoured: token));
            await session.StepAsync(prompt.Length + i, [token]);
        }
        session.Release();
    }

    public void AssertDrafted() => Assert.InRange(Accepted, Tokens.Length / 3, Drafts);

    private static int Draw(SparseDistribution distribution, int position, float temperature, int? favoured = null)
    {
        var biases = favoured is { } token ? new Dictionary<int, float> { [token] = Rounding } : null;
        var (sampler, mixture) = (new Sampler(new() { Temperature = temperature, LogitBias = biases }, [], seed: 0), new Mixture(1 << 16));
        mixture.Mix([distribution], [1f], MixMode.Arithmetic);
        sampler.Prepare(mixture);
        return sampler.Draw(Key, position);
    }
}
