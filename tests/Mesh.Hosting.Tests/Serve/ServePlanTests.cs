using Mesh.Hosting.Serve;
using Mesh.Hosting.Starting;
using Mesh.Testing;
using Microsoft.Extensions.Configuration;

namespace Mesh.Hosting.Tests.Serve;

public sealed class ServePlanTests
{
    [Theory, InlineData("--Mesh:Verbose=false", null), InlineData("--mesh:selfprompt:interval=02:00:00", "02:00:00")]
    public void The_agent_keeps_its_own_interval_unless_one_is_given(string setting, string? interval)
    {
        using var data = new TemporaryFolder();
        using PrivatePorts router = new(), others = new();
        var configuration = new ConfigurationBuilder()
            .AddCommandLine([setting, $"--Mesh:Data={data.Path}", $"--Mesh:Port={router.Take()}"]).Build();
        router.HandOver();
        var plan = new ServePlan(MeshSettings.Read(configuration, Checkout.Root), configuration, Checkout.Root, others, _ => { });
        Assert.Equal(interval, plan.VariablesOf(plan.Agent!).GetValueOrDefault("Mesh__SelfPrompt__Interval"));
    }
}
