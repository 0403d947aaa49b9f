using System.Reflection;

namespace Mesh.Platform.Labs;

/// <summary>An assembly of <c>labs/</c>. It lies beside the programs, and is loaded when one of its experiments is first asked for.</summary>
public sealed class Lab(string assembly)
{
    /// <summary>Batch windows, oscillators, fatigue and exploration.</summary>
    public static Lab Experiments { get; } = new("Mesh.Experiments");

    /// <summary>The swarm and its memories.</summary>
    public static Lab Swarm { get; } = new("Mesh.Swarm.Dapr");

    /// <summary>The mesh and its mechanisms in virtual time. Only the command has its files.</summary>
    public static Lab Simulation { get; } = new("Mesh.Simulation");

    /// <summary>Makes the lab's one public class that implements a library's interface.</summary>
    /// <exception cref="FileNotFoundException">The program was copied without the lab's files.</exception>
    public T Create<T>() where T : class =>
        (T)Activator.CreateInstance(Assembly.Load(assembly).GetExportedTypes().Single(type => type.IsAssignableTo(typeof(T))))!;
}
