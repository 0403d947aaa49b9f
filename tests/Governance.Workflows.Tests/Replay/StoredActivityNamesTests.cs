using Dapr.Workflow.Tests.Replay;
using Dapr.Workflow.Worker;
using Governance.Workflows.Approval;
using Governance.Workflows.Hosting;
using Governance.Workflows.Pooling;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Governance.Workflows.Tests.Replay;

/// <summary>A workflow that was under way at an update asks for its next step by the name of that day.</summary>
public sealed class StoredActivityNamesTests
{
    private static readonly string[] Names =
    [
        .. Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "Histories")).SelectMany(file => History.Read(File.ReadAllText(file)).Last.PastEvents)
            .Select(e => e.TaskScheduled?.Name).OfType<string>().Distinct(),
    ];

    [Fact]
    public void A_round_is_started_by_the_name_of_its_workflow() => Assert.Equal(ProposalWorkflows.Round, typeof(RoundWorkflow).Name);

    [Fact]
    public async Task Each_step_of_a_recorded_history_is_there_under_its_name()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.AddGovernance();
        await using var services = builder.Services.BuildServiceProvider();
        var factory = services.GetRequiredService<IWorkflowsFactory>();
        Assert.Superset(new HashSet<string> { "EndActivity", "UndoActivity" }, Names.ToHashSet());
        Assert.All(Names, name => Assert.True(IsKnown(name), name));
        Assert.False(IsKnown("NoActivity"));

        // One that is known may lack what it is made of here, and says so.
        bool IsKnown(string name) => factory.TryCreateActivity(new(name), services, out _, out var fault) || fault is not null;
    }
}
