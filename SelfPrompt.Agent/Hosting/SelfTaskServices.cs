using Mesh.Governance.Http.Hosting;
using SelfPrompt.Agent.Tasks;
using SelfPrompt.Agent.Tasks.ConfigTuning;
using SelfPrompt.Agent.Tasks.GovernanceProposalDraft;
using SelfPrompt.Agent.Tasks.SchedulerOptimization;
using SelfPrompt.Agent.Tasks.SecurityLogAnalysis;
using SelfPrompt.Agent.Tasks.TestGeneration;
using SelfPrompt.Agent.Tasks.Waits;

namespace SelfPrompt.Agent.Hosting;

internal static class SelfTaskServices
{
    public static IServiceCollection AddSelfTasks(this IServiceCollection services)
    {
        services.AddOptions<SelfTaskOptions>()
            .Configure<IConfiguration>((options, configuration) => options.CasesFolder = Path.Combine(GovernanceOptions.DataFolder(configuration), "self-prompt"))
            .BindConfiguration(SelfTaskOptions.Section).ValidateDataAnnotations().ValidateOnStart();
        services.AddSingleton<AcceptedCases>().AddSingleton<CaseReplay>().AddSingleton<TaskRegistry>().AddSingleton<TrialStart>();
        services.AddSingleton<ISelfTask, SchedulerOptimizationTask>();
        services.AddSingleton<ISelfTask, ConfigTuningTask>();
        services.AddSingleton<ISelfTask, SecurityLogAnalysisTask>();
        services.AddSingleton<ISelfTask, TestGenerationTask>();
        services.AddSingleton<ISelfTask, GovernanceProposalDraftTask>();
        return services;
    }
}
