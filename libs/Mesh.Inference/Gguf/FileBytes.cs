using Microsoft.Win32.SafeHandles;

namespace Mesh.Inference.Gguf;

internal static class FileBytes
{
    /// <exception cref="IOException">The file ends before the span is full.</exception>
    public static void Read(SafeFileHandle file, long offset, Span<byte> into)
    {
        for (var done = 0; done < into.Length;)
            done += RandomAccess.Read(file, into[done..], offset + done) is > 0 and var read ? read : throw new EndOfStreamException("The model's file is cut short.");
    }
}
