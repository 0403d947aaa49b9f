using System.Text;

namespace Mesh.Testing.Models;

/// <summary>Reads the values of a GGUF header that is known to be sound.</summary>
internal static class GgufValues
{
    public static string Text(this BinaryReader reader) => Encoding.UTF8.GetString(reader.ReadBytes((int)reader.ReadUInt64()));

    public static void Skip(this BinaryReader reader, uint type)
    {
        if (type == 8)
            reader.Text();
        else if (type == 9)
            for (var (element, count) = (reader.ReadUInt32(), reader.ReadUInt64()); count > 0; count--)
                reader.Skip(element);
        else
            reader.ReadBytes(type switch { 0 or 1 or 7 => 1, 2 or 3 => 2, 10 or 11 or 12 => 8, _ => 4 });
    }
}
