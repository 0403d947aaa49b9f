using Mesh.Contracts.Steps;
using Mesh.Testing;

namespace Router.Api.Tests.Features.Audits;

/// <summary>A stranger's expert with a model as people run them is audited too, without any limits that somebody measured.</summary>
[Trait("Suite", "Full")]
public sealed class LargerModelTests
{
    [SkippableTheory, InlineData(false, "honest"), InlineData(true, "breach")]
    public async Task Its_first_session_shows_whether_it_lies(bool isLiar, string verdict)
    {
        var model = TestData.Need(TestData.SmolLm);
        await using var mesh = await AuditedMesh.StartAsync(isLiar ? new FalseLoader(lie: SayOne) : null, null, $"--Mesh:Models={model}");
        await mesh.AskAsync(1);
        Assert.Equal(verdict, (await mesh.AuditsAsync(sessions: 1, of: "smollm2-135m-instruct-q4_1")).GetProperty("verdict").GetString());
    }

    /// <summary>The same token always.</summary>
    private static void SayOne(StepReply reply)
    {
        foreach (var distribution in reply.Distributions)
        {
            distribution.Clear();
            distribution.Add(300, MathF.Log(0.9f));
            distribution.Tail = 0.1f;
        }
    }
}
