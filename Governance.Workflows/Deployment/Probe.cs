using Mesh.Governance.Configurations;

namespace Governance.Workflows.Deployment;

/// <summary>
/// One request of governance's own in a canary. Questions differ far more than most changes do, so both sides get the same ones in the same order. Left to chance,
/// one side sometimes gets the hard ones, and a harmless change is undone.
/// </summary>
/// <param name="Session">A name that puts it on its side.</param>
internal sealed record Probe(string Session, string Prompt)
{
    private const int MostNames = 100_000;
    private static readonly string[] Prompts = ["What is 17 + 25?", "Define river.", "Continue: In the beginning", "What is 30 - 4?", "How do I list files?", "Tell me of the sea."];

    /// <summary>The candidate gets its share of the probes and no more. Otherwise its figures would be of probes, and the control's of users' questions.</summary>
    /// <param name="sent">How many probes came before this one.</param>
    public static Probe After(long sent, CanarySettings canary)
    {
        var taken = (long)(sent * canary.Share);
        var isCandidate = (long)((sent + 1) * canary.Share) > taken;
        var session = Enumerable.Range(0, MostNames).Select(n => $"probe-{n}").FirstOrDefault(name => canary.Takes(name) == isCandidate, "probe");
        return new(session, Prompts[(isCandidate ? taken : sent - taken) % Prompts.Length]);
    }
}
