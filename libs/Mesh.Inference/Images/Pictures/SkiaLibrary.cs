using System.Reflection;
using System.Runtime.InteropServices;
using Mesh.Contracts.Images;
using SkiaSharp;

namespace Mesh.Inference.Images.Pictures;

/// <summary>Skia's native library: in <c>encoder/skia/</c> beside the program, or where the build restored it (<c>llama/Skia.targets</c>).</summary>
internal static class SkiaLibrary
{
    private const string Name = "libSkiaSharp";
    private static readonly Lazy<nint> Handle = new(Open);

    /// <exception cref="ImageException">It is missing or does not load.</exception>
    public static void Load() => _ = Handle.Value;

    private static nint Open()
    {
        var file = Name + (OperatingSystem.IsWindows() ? ".dll" : OperatingSystem.IsMacOS() ? ".dylib" : ".so");
        var path = Path.Combine(AppContext.BaseDirectory, "encoder", "skia", file);
        var restored = typeof(SkiaLibrary).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().FirstOrDefault(metadata => metadata.Key == "SkiaDirectory")?.Value;
        if (!File.Exists(path) && Directory.Exists(restored))
            path = Path.GetFullPath(Path.Combine(restored, file));
        if (!NativeLibrary.TryLoad(path, out var handle))
            throw new ImageException($"Images cannot be decoded: encoder/skia/{file} is missing or does not load on this system. Install the mesh again.", isInvalid: false);
        NativeLibrary.SetDllImportResolver(typeof(SKCodec).Assembly, (name, _, _) => name == Name ? handle : 0);
        return handle;
    }
}
