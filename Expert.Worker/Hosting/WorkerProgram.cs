using ServiceDefaults;

namespace Expert.Worker.Hosting;

/// <summary>The service that this program runs. <c>mesh serve</c> runs it too.</summary>
public static class WorkerProgram
{
    public static Service Service => new(builder => builder.AddExpertWorker(), WorkerServices.MapExpertWorker);
}
