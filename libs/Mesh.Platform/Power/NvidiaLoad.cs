using System.Runtime.InteropServices;

namespace Mesh.Platform.Power;

/// <summary>What each process uses of NVIDIA's GPUs, from the library that comes with their Linux driver.</summary>
internal sealed partial class NvidiaLoad(TimeProvider time) : IDisposable
{
    private const string Library = "libnvidia-ml.so.1";
    private const int NoSamples = 6, MaxSamples = 1024;

    private readonly bool _isOpen = NativeLibrary.TryLoad(Library, out _) && nvmlInit_v2() == 0;
    private readonly Sample[] _samples = new Sample[MaxSamples];

    /// <returns>The share that others had of the busiest GPU in the last second. Null: none tells.</returns>
    public unsafe double? Read(Func<int, bool> isOwn)
    {
        if (!_isOpen || nvmlDeviceGetCount_v2(out var devices) != 0)
            return null;
        var (since, busiest) = ((time.GetUtcNow().ToUnixTimeMilliseconds() - 1000) * 1000, default(double?));
        for (var index = 0; index < devices; index++)
            fixed (Sample* samples = _samples)
            {
                var count = MaxSamples;
                var result = nvmlDeviceGetHandleByIndex_v2(index, out var device) == 0
                    ? nvmlDeviceGetProcessUtilization(device, samples, ref count, since) : -1;
                if (result is not (0 or NoSamples))
                    continue;
                var percent = _samples.Take(result == 0 ? count : 0).Where(sample => !isOwn(sample.Process))
                    .GroupBy(sample => sample.Process).Sum(process => process.Average(sample => sample.Percent));
                busiest = Math.Clamp(percent / 100, busiest ?? 0, 1);
            }
        return busiest;
    }

    public void Dispose() => _ = _isOpen ? nvmlShutdown() : 0;

    [LibraryImport(Library)] private static partial int nvmlInit_v2();
    [LibraryImport(Library)] private static partial int nvmlShutdown();
    [LibraryImport(Library)] private static partial int nvmlDeviceGetCount_v2(out int count);
    [LibraryImport(Library)] private static partial int nvmlDeviceGetHandleByIndex_v2(int index, out nint device);

    [LibraryImport(Library)]
    private static unsafe partial int nvmlDeviceGetProcessUtilization(nint device, Sample* samples, ref int count, long sinceMicroseconds);

    /// <summary>nvmlProcessUtilizationSample_t.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 32)]
    private struct Sample
    {
        [FieldOffset(0)] public int Process;
        [FieldOffset(16)] public int Percent;
    }
}
