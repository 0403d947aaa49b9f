using System.Runtime.InteropServices;

namespace Mesh.Inference.Native;

/// <summary>
/// Vulkan throws a C++ exception for a lost device. That ends the process, except on Windows, where any handler could catch it and go
/// on with a dead device. Ending before the stack unwinds also lets <see cref="GpuCrashes"/> count it.
/// </summary>
internal static class NativeExceptions
{
    private static int s_areFatal;

    public static void MakeFatal()
    {
        if (Interlocked.Exchange(ref s_areFatal, 1) == 0)
            AppDomain.CurrentDomain.FirstChanceException += (_, thrown) =>
            {
                if (thrown.Exception is SEHException)
                    Environment.FailFast("Native code threw an exception while a GPU was in use. Check its driver.", thrown.Exception);
            };
    }
}
