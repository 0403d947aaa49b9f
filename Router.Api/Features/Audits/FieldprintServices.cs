using Mesh.Pools.Experts;
using Mesh.Pools.Replicas;
using Router.Api.State;

namespace Router.Api.Features.Audits;

/// <summary>Checks what experts of other people's machines answer.</summary>
internal static class FieldprintServices
{
    public static void AddFieldprint(this IServiceCollection services)
    {
        services.AddOptions<FieldprintOptions>().BindConfiguration(FieldprintOptions.Section).ValidateDataAnnotations().ValidateOnStart();
        services.AddSingleton<AuditMeter>().AddSingleton<AuditBook>().AddSingleton<AuditReporter>();
        services.AddHostedService(provider => provider.GetRequiredService<AuditReporter>());
        services.AddSingleton<AnswerParts>();
        services.AddSingleton<ReceiptDesk>();
    }

    /// <summary>What needs workers.</summary>
    public static void AddAudits(this IServiceCollection services)
    {
        services.AddSingleton<AuditOffice>().AddSingleton<AuditStandings>().AddSingleton<ModelHashes>().AddSingleton<ReferenceCopy>().AddSingleton<EqualModels>();
        services.AddSingleton<AuditReading>();
        services.AddSingleton<BreachFiles>().AddSingleton<IUserData>(provider => provider.GetRequiredService<BreachFiles>());
        services.AddSingleton<IReplicaStandings>(provider => provider.GetRequiredService<AuditBook>());
        services.AddSingleton<ISessionRecorder>(provider => provider.GetRequiredService<AuditOffice>());
        services.AddHostedService<Auditor>();
    }
}
