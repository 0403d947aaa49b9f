using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;

namespace Mesh.Testing.Released;

/// <summary>The instruments that the product creates, a line each: <c>name = kind, unit, meter</c>.</summary>
public static class MetricSurface
{
    private const BindingFlags Declared = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>Creates each class of the assemblies that holds a meter or asks for one, and lists the instruments of the mesh in this process.</summary>
    public static string[] Read(IServiceProvider services, params string[] assemblies)
    {
        var lines = new ConcurrentQueue<string>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Name.StartsWith("Mesh.", StringComparison.Ordinal))
                lines.Enqueue($"{instrument.Name} = {instrument.GetType().Name.Split('`')[0].Replace("Observable", "")}, {instrument.Unit ?? "no unit"}, {instrument.Meter.Name}");
        };
        listener.Start();
        foreach (var type in assemblies.SelectMany(name => Assembly.Load(name).GetTypes()).Where(type => !type.IsDefined(typeof(CompilerGeneratedAttribute))))
        {
            if (HoldsMeter(type, BindingFlags.Static))
                RuntimeHelpers.RunClassConstructor(type.TypeHandle);
            if (HoldsMeter(type, BindingFlags.Instance) || type.GetConstructors().Any(c => c.GetParameters().Any(p => p.ParameterType == typeof(IMeterFactory))))
                (ActivatorUtilities.CreateInstance(services, type) as IDisposable)?.Dispose();
        }
        return [.. lines];
    }

    private static bool HoldsMeter(Type type, BindingFlags kind) => type.GetFields(Declared | kind).Any(field => field.FieldType == typeof(Meter));
}
