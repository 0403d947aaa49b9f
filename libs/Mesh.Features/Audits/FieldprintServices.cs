using Mesh.Pools.Experts;
using Mesh.Pools.Replicas;
using Mesh.Store;

namespace Mesh.Features.Audits;

/// <summary>Checks what experts of other people's machines answer.</summary>
public static class FieldprintServices
{
    public static void AddFieldprint(this IServiceCollection services)
    {
        services.AddOptions<FieldprintOptions>().BindConfiguration(FieldprintOptions.Section).ValidateDataAnnotations().ValidateOnStart();
        services.AddSingleton<AuditMeter>().AddSingleton<AuditStore>().AddSingleton<AuditReporter>();
        services.AddHostedService(provider => provider.GetRequiredService<AuditReporter>());
        services.AddSingleton<AnswerParts>();
        services.AddSingleton<ReceiptService>();
    }

    /// <summary>What needs workers.</summary>
    public static void AddAudits(this IServiceCollection services)
    {
        services.AddSingleton<AuditService>().AddSingleton<AuditStandings>().AddSingleton<ModelHashes>().AddSingleton<ReferenceCopy>().AddSingleton<EqualModels>();
        services.AddSingleton<AuditReading>();
        services.AddSingleton<BreachFiles>().AddSingleton<IUserData>(provider => provider.GetRequiredService<BreachFiles>());
        services.AddSingleton<IReplicaStandings>(provider => provider.GetRequiredService<AuditStore>());
        services.AddSingleton<ISessionRecorder>(provider => provider.GetRequiredService<AuditService>());
        services.AddHostedService<Auditor>();
    }
}
