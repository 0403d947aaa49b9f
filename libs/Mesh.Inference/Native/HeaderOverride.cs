using System.Runtime.InteropServices;
using System.Text;

namespace Mesh.Inference.Native;

/// <summary>llama_model_kv_override: a value that llama.cpp takes instead of the header's.</summary>
[StructLayout(LayoutKind.Explicit)]
internal unsafe struct HeaderOverride
{
    private const int StringType = 3, Bytes = 128;

    /// <summary>0 is a whole number.</summary>
    [FieldOffset(0)] private readonly int _type;
    [FieldOffset(4)] private fixed byte _key[Bytes];
    [FieldOffset(136)] private fixed byte _text[Bytes];
    [FieldOffset(136)] private readonly long _number;

    public HeaderOverride(string key, long value)
    {
        this = default;
        _number = value;
        fixed (byte* name = _key)
            Encoding.UTF8.GetBytes(key, new Span<byte>(name, Bytes - 1));
    }

    public HeaderOverride(string key, string value) : this(key, 0)
    {
        _type = StringType;
        fixed (byte* text = _text)
            Encoding.UTF8.GetBytes(value, new Span<byte>(text, Bytes - 1));
    }
}
