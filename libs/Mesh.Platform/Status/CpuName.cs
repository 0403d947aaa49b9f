using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;
using System.Text;

namespace Mesh.Platform.Status;

/// <summary>The name of this machine's CPU, for people. Where the system tells none, it is the architecture.</summary>
public static partial class CpuName
{
    public static string Here { get; } = OfX86() ?? OfMac() ?? RuntimeInformation.OSArchitecture.ToString();

    /// <summary>Three leaves of CPUID hold it, as 48 bytes of ASCII.</summary>
    private static string? OfX86()
    {
        const int Highest = int.MinValue, First = Highest + 2, Leaves = 3;
        if (!X86Base.IsSupported || X86Base.CpuId(Highest, 0).Eax is >= 0 or < First + Leaves - 1)
            return null;
        Span<byte> text = stackalloc byte[Leaves * 16];
        for (var leaf = 0; leaf < Leaves; leaf++)
        {
            var (a, b, c, d) = X86Base.CpuId(First + leaf, 0);
            ReadOnlySpan<int> registers = [a, b, c, d];
            for (var i = 0; i < registers.Length; i++)
                BinaryPrimitives.WriteInt32LittleEndian(text[(leaf * 16 + i * 4)..], registers[i]);
        }
        return Words(text);
    }

    private static string? OfMac()
    {
        var text = new byte[256];
        var length = (nuint)text.Length;
        return OperatingSystem.IsMacOS() && SysctlByName("machdep.cpu.brand_string", text, ref length, 0, 0) == 0 ? Words(text) : null;
    }

    private static string? Words(ReadOnlySpan<byte> text) =>
        Encoding.ASCII.GetString(text).Split(['\0', ' '], StringSplitOptions.RemoveEmptyEntries) is { Length: > 0 } words ? string.Join(' ', words) : null;

    [LibraryImport("libc", EntryPoint = "sysctlbyname", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int SysctlByName(string name, [Out] byte[] value, ref nuint length, nint newValue, nuint newLength);
}
