using System.Runtime.InteropServices;

namespace Mesh.Inference.Native;

/// <summary>What the loaded build knows of the types of weights.</summary>
internal static unsafe partial class TensorTypes
{
    /// <summary>Elements and bytes of a block; (0, 0) for a type that it does not know, or no longer.</summary>
    /// <exception cref="ModelLoadException">The library cannot be loaded.</exception>
    public static (int Elements, int Bytes) Block(uint type)
    {
        LlamaLibrary.EnsureLoaded();
        return type < LlamaLibrary.Layout.TensorTypes && ggml_blck_size(type) is > 0 and var elements && ggml_type_size(type) is > 0 and var bytes
            ? ((int)elements, (int)bytes)
            : (0, 0);
    }

    /// <summary>The function that turns so many weights into single precision. Null: the type has none, as single precision itself.</summary>
    /// <exception cref="ModelLoadException">The library cannot be loaded.</exception>
    public static delegate* unmanaged[Cdecl]<byte*, float*, long, void> ToFloat(uint type) => Block(type).Elements == 0 ? null : ggml_get_type_traits(type)->ToFloat;

    /// <summary>The start of ggml_type_traits.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Traits
    {
        public nint Name;
        public long BlockElements, Interleave;
        public nuint BlockBytes;
        public byte IsQuantized;
        public delegate* unmanaged[Cdecl]<byte*, float*, long, void> ToFloat;
    }

    [LibraryImport(LlamaLibrary.GgmlBase)] private static partial Traits* ggml_get_type_traits(uint type);
    [LibraryImport(LlamaLibrary.GgmlBase)] private static partial long ggml_blck_size(uint type);
    [LibraryImport(LlamaLibrary.GgmlBase)] private static partial nuint ggml_type_size(uint type);
}
