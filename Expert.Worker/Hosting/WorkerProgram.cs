using Expert.Worker.Fleets;
using Mesh.Governance.Http.Hosting;
using ServiceDefaults;

namespace Expert.Worker.Hosting;

/// <summary>The service that this program runs. <c>mesh serve</c> runs it too.</summary>
public static class WorkerProgram
{
    public static Service Service => new(Add, Map);

    private static void Add(WebApplicationBuilder builder)
    {
        if (FleetOptions.IsReplica(builder.Configuration))
            builder.AddFleetWorker();
        else
            builder.AddExpertWorker();
    }

    private static void Map(WebApplication app)
    {
        if (FleetOptions.IsReplica(app.Configuration))
            app.MapFleetWorker();
        else
            app.MapExpertWorker();
    }
}
