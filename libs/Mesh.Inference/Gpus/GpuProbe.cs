using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Mesh.Contracts.Experts;
using Mesh.Inference.Native;
using Mesh.Platform.Processes;

namespace Mesh.Inference.Gpus;

/// <summary>Touches a GPU's driver in a child process first, since a bad one aborts or hangs.</summary>
public static class GpuProbe
{
    public const string Command = "probe-gpu";

    private const string Drivers = "drivers", Trial = "try";

    /// <summary>Drivers print too.</summary>
    private const string Prefix = "probe: ";

    private const int MaxShown = 200;

    /// <summary>A driver may wake a GPU first, and compile a kernel in a trial.</summary>
    private static readonly TimeSpan DriversTimeout = TimeSpan.FromSeconds(30), TrialTimeout = TimeSpan.FromMinutes(2);

    /// <summary>In the child.</summary>
    /// <param name="arguments">Those after <see cref="Command"/>.</param>
    /// <returns>The exit code.</returns>
    public static int Run(string[] arguments)
    {
        Action? probe = arguments switch
        {
            [Drivers, .. var apis] => () => Array.ForEach(apis, api => Print(Read(api), ProbeJson.Default.GpuDriver)),
            [Trial, var folder, var library, .. var runtime] => () => Print(Try(new(folder, library, runtime)), ProbeJson.Default.GpuTrial),
            _ => null,
        };
        // It must also end when its parent is no longer there to end it.
        return probe is not null && Task.Run(probe).Wait(2 * TrialTimeout) ? 0 : 1;
    }

    /// <summary>The drivers of these APIs that are installed. One that crashes keeps no other from being found.</summary>
    /// <exception cref="IOException">The child did not start.</exception>
    internal static async Task<List<GpuDriver>> DriversAsync(string program, string[] apis, TimeProvider time, CancellationToken cancellationToken)
    {
        var drivers = new List<GpuDriver>();
        while (apis.Length > 0)
        {
            var child = await ChildRun.RunAsync(ChildRun.Own(program, [Command, Drivers, .. apis]), DriversTimeout, time, cancellationToken);
            var found = Printed(child, ProbeJson.Default.GpuDriver);
            drivers.AddRange(found.OfType<GpuDriver>());
            if (apis.ElementAtOrDefault(found.Length) is { } api)
                drivers.Add(new(api, new(), [], $"The {(api == GpuDriver.Cuda ? "NVIDIA" : "Vulkan")} driver {Failure(child, DriversTimeout)}. Update or reinstall it."));
            apis = [.. apis.Skip(found.Length + 1)];
        }
        return drivers;
    }

    /// <summary>Loads the build and computes on each of its GPUs.</summary>
    /// <exception cref="IOException">The child did not start.</exception>
    internal static async Task<GpuTrial> TryAsync(string program, LlamaBuild build, TimeProvider time, CancellationToken cancellationToken)
    {
        var child = await ChildRun.RunAsync(ChildRun.Own(program, [Command, Trial, build.Folder, build.GpuLibrary!, .. build.Runtime]), TrialTimeout, time, cancellationToken);
        return Printed(child, ProbeJson.Default.GpuTrial) is [{ } trial]
            ? trial
            : new([], $"A test of llama.cpp on the GPU {Failure(child, TrialTimeout)}. Update the GPU's driver.");
    }

    private static GpuDriver? Read(string api)
    {
        try
        {
            return api == GpuDriver.Cuda ? CudaDriver.Read() : VulkanDriver.Read();
        }
        catch (EntryPointNotFoundException)
        {
            return new(api, new(), [], $"The {api} driver lacks a function that every driver has. Reinstall it.");
        }
    }

    private static GpuTrial Try(LlamaBuild build)
    {
        try
        {
            LlamaLibrary.TryChoose(build);
            return GpuDevices.All.FirstOrDefault(device => !GpuCheck.Computes(device)) is { } bad
                ? new([], $"{bad.Description} failed to compute a small sum. Update its driver, or free some of its memory.")
                : new([.. GpuDevices.All.Select(device => device.Describe(limit: 0))], GpuDevices.Lack);
        }
        catch (ModelLoadException fault)
        {
            return new([], fault.Message);
        }
    }

    private static void Print<T>(T? value, JsonTypeInfo<T> type) => Console.Out.Write($"\n{Prefix}{JsonSerializer.Serialize(value!, type)}\n");

    private static T?[] Printed<T>(ChildResult child, JsonTypeInfo<T> type) =>
        [.. child.Output.Split('\n').Where(line => line.StartsWith(Prefix, StringComparison.Ordinal)).Select(line => JsonSerializer.Deserialize(line.AsSpan(Prefix.Length), type))];

    private static string Failure(ChildResult child, TimeSpan timeout)
    {
        var said = child.Error.Split('\n', StringSplitOptions.TrimEntries).LastOrDefault(line => line.Length > 0) is { } last ? $": {last[..Math.Min(last.Length, MaxShown)]}" : "";
        return child.ExitCode is { } code ? $"crashed (exit code {code}{said})" : $"did not answer within {timeout.TotalSeconds} s";
    }
}

/// <param name="Fault">Why there is no GPU, in sentences.</param>
internal sealed record GpuTrial(IReadOnlyList<Gpu> Gpus, string? Fault);

[JsonSerializable(typeof(GpuDriver))]
[JsonSerializable(typeof(GpuTrial))]
internal sealed partial class ProbeJson : JsonSerializerContext;
