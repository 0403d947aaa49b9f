using System.Reflection;
using System.Runtime.InteropServices;
using Mesh.Inference.Native;

namespace Mesh.Inference.Tests.Native;

/// <summary>NuGet's libraries for Windows and macOS, read here: whether what Mesh.Inference calls is where it looks for it.</summary>
public sealed class PlatformTests
{
    private static readonly string Platforms = typeof(PlatformTests).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(a => a.Key == "Platforms").Value!;

    public static TheoryData<string> Folders => ["win-x64/native/noavx", "win-x64/native/avx", "win-x64/native/avx2", "win-arm64/native", "osx-x64/native", "osx-x64/native/rosetta2", "osx-arm64/native"];

    [Theory, MemberData(nameof(Folders))]
    public void Every_function_is_exported_by_the_library_that_it_is_bound_to(string folder)
    {
        var calls = Calls();
        Assert.True(calls.Length > 50);
        var libraries = Libraries(folder);
        Assert.DoesNotContain(calls, call => !libraries[call.Library].Exports.Contains(call.Function));
    }

    /// <summary>Neither system looks for them beside the library that needs them.</summary>
    [Theory, MemberData(nameof(Folders))]
    public void Every_library_is_loaded_after_those_that_it_needs(string folder)
    {
        var libraries = Libraries(folder);
        foreach (var (name, library) in libraries)
            foreach (var need in library.Needs.Select(NameOf).Where(n => n != name && (n.Contains("ggml") || n.Contains("llama"))))
                Assert.True(Order(need) >= 0 && Order(need) < Order(name), $"{name} needs {need}.");

        static int Order(string name) => LlamaLibrary.InOrder.Append(LlamaLibrary.Mtmd).ToList().IndexOf(name);
    }

    [Theory, InlineData("win-x64"), InlineData("win-arm64"), InlineData("osx-x64"), InlineData("osx-arm64"), InlineData("linux-x64"), InlineData("linux-arm64")]
    public void Every_platform_has_its_libraries(string platform) => Assert.NotNull(NativeFolder.Resolve(Path.Combine(Platforms, platform, "native")) ?? NativeFolder.Resolve(Path.Combine(Platforms, platform, "native", "noavx")));

    private static Dictionary<string, NativeFile> Libraries(string folder) =>
        Directory.EnumerateFiles(Path.Combine(Platforms, folder)).ToDictionary(NameOf, NativeFile.Read);

    /// <summary><c>@rpath/libggml-base.0.dylib</c> and <c>ggml-base.dll</c> are ggml-base.</summary>
    private static string NameOf(string file) => Path.GetFileName(file).Split('.')[0] is var name && name.StartsWith("lib", StringComparison.Ordinal) ? name[3..] : name;

    /// <summary>What LibraryImport made of the declarations.</summary>
    internal static (string Library, string Function)[] Calls() =>
        [.. typeof(LlamaLibrary).Assembly.GetTypes().SelectMany(type => type.GetMethods(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly))
            .Select(method => method.GetCustomAttribute<DllImportAttribute>()).OfType<DllImportAttribute>()
            .Where(import => import.Value is not ("libc" or "kernel32")).Select(import => (import.Value, import.EntryPoint!))];
}
