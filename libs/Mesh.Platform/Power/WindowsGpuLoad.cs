using System.Globalization;
using System.Runtime.InteropServices;

namespace Mesh.Platform.Power;

/// <summary>What each process uses of the GPUs of any maker, from the counters that the Task Manager shows.</summary>
internal sealed partial class WindowsGpuLoad : IDisposable
{
    private const int AsDouble = 0x200, MoreData = unchecked((int)0x800007D2);

    private readonly nint _query, _counter;

    public WindowsGpuLoad()
    {
        if (PdhOpenQueryW(0, 0, out _query) == 0)
            _ = PdhAddEnglishCounterW(_query, @"\GPU Engine(*)\Utilization Percentage", 0, out _counter);
    }

    /// <returns>The share that others had of the busiest engine since the last call. Null: it is the first, or Windows does not tell.</returns>
    public unsafe double? Read(Func<int, bool> isOwn)
    {
        var bytes = 0;
        if (_counter == 0 || PdhCollectQueryData(_query) != 0 || PdhGetFormattedCounterArrayW(_counter, AsDouble, ref bytes, out _, null) != MoreData)
            return null;
        fixed (byte* buffer = new byte[bytes])
            return PdhGetFormattedCounterArrayW(_counter, AsDouble, ref bytes, out var count, buffer) != 0 ? null
                : OthersOf(new Span<Item>(buffer, count).ToArray().Where(item => item.Status is 0 or 1)
                    .Select(item => (Marshal.PtrToStringUni(item.Name) ?? "", item.Percent)), isOwn);
    }

    public void Dispose() => _ = _query == 0 ? 0 : PdhCloseQuery(_query);

    /// <param name="counters">Named as <c>pid_1234_luid_0x0_0xC1A2_phys_0_eng_0_engtype_3D</c>.</param>
    internal static double? OthersOf(IEnumerable<(string Name, double Percent)> counters, Func<int, bool> isOwn) => (
        from counter in counters
        let parts = counter.Name.Split('_', 3)
        where parts.Length == 3
        let counts = int.TryParse(parts[1], CultureInfo.InvariantCulture, out var process) && !isOwn(process)
        group counts ? counter.Percent : 0 by parts[2] into engine
        select (double?)Math.Min(1, engine.Sum() / 100)).Max();

    [LibraryImport("pdh")] private static partial int PdhOpenQueryW(nint source, nint data, out nint query);
    [LibraryImport("pdh")] private static partial int PdhCollectQueryData(nint query);
    [LibraryImport("pdh")] private static partial int PdhCloseQuery(nint query);

    [LibraryImport("pdh", StringMarshalling = StringMarshalling.Utf16)]
    private static partial int PdhAddEnglishCounterW(nint query, string path, nint data, out nint counter);

    [LibraryImport("pdh")]
    private static unsafe partial int PdhGetFormattedCounterArrayW(nint counter, int format, ref int bytes, out int count, byte* items);

    /// <summary>PDH_FMT_COUNTERVALUE_ITEM_W of a 64-bit process.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 24)]
    private struct Item
    {
        [FieldOffset(0)] public nint Name;
        [FieldOffset(8)] public int Status;
        [FieldOffset(16)] public double Percent;
    }
}
