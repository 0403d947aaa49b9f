namespace Mesh.Features.Batches;

public static class BatchServices
{
    /// <summary>The host adds the <see cref="ILineRoutes"/>.</summary>
    public static void AddBatches(this IServiceCollection services)
    {
        services.AddSingleton<BatchStore>().AddSingleton<SenderCheck>().AddSingleton<LineQueue>();
        services.AddSingleton<BatchValidator>().AddSingleton<BatchRunner>().AddSingleton<BatchFinisher>().AddHostedService<BatchScheduler>();
        services.AddHostedService<BatchReporter>();
    }
}
