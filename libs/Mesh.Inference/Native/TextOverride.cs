using System.Runtime.InteropServices;
using System.Text;

namespace Mesh.Inference.Native;

/// <summary>llama_model_kv_override with a string: a value that llama.cpp takes instead of the header's.</summary>
[StructLayout(LayoutKind.Explicit)]
internal unsafe struct TextOverride
{
    private const int StringType = 3, Bytes = 128;

    [FieldOffset(0)] private readonly int _type;
    [FieldOffset(4)] private fixed byte _key[Bytes];
    [FieldOffset(136)] private fixed byte _value[Bytes];

    public TextOverride(string key, string value)
    {
        this = default;
        _type = StringType;
        fixed (byte* name = _key, text = _value)
        {
            Encoding.UTF8.GetBytes(key, new Span<byte>(name, Bytes - 1));
            Encoding.UTF8.GetBytes(value, new Span<byte>(text, Bytes - 1));
        }
    }
}
