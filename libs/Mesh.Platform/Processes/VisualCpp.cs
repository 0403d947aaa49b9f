using System.Runtime.InteropServices;

namespace Mesh.Platform.Processes;

/// <summary>Microsoft's Visual C++ Redistributable, which llama.cpp and libsodium need on Windows. A new Windows lacks it.</summary>
public static class VisualCpp
{
    /// <summary>One line that says what to install. Null where nothing is missing.</summary>
    public static string? Lack => OperatingSystem.IsWindows() && !NativeLibrary.TryLoad("vcruntime140.dll", out _)
        ? "The mesh needs the Microsoft Visual C++ Redistributable, which this system lacks. "
            + $"Run: winget install Microsoft.VCRedist.2015+.{RuntimeInformation.ProcessArchitecture.ToString().ToLowerInvariant()}"
        : null;
}
