using System.Buffers.Binary;
using System.Reflection.PortableExecutable;
using System.Text;

namespace Mesh.Inference.Tests.Native;

/// <summary>What a library for another system exports, and which libraries beside it it needs, read from the file.</summary>
internal sealed record NativeFile(IReadOnlySet<string> Exports, IReadOnlyList<string> Needs)
{
    /// <summary>A .dll, or a library or plug-in for macOS.</summary>
    public static NativeFile Read(string path) => Path.GetExtension(path) == ".dll" ? Windows(path) : Mac(File.ReadAllBytes(path));

    /// <summary>Microsoft, PE Format: the export directory has the number of names at 24 and their addresses at 32; an import descriptor has 20 bytes, with the name's address at 12.</summary>
    private static NativeFile Windows(string path)
    {
        using var file = new PEReader(File.OpenRead(path));
        var header = file.PEHeaders.PEHeader!;
        var exports = file.GetSectionData(header.ExportTableDirectory.RelativeVirtualAddress).GetReader();
        exports.Offset = 24;
        var count = exports.ReadInt32();
        exports.Offset = 32;
        var names = file.GetSectionData(exports.ReadInt32()).GetReader();
        var found = Enumerable.Range(0, count).Select(_ => NameAt(names.ReadInt32())).ToHashSet();
        var needs = new List<string>();
        for (var at = header.ImportTableDirectory.RelativeVirtualAddress + 12; file.GetSectionData(at).GetReader().ReadInt32() is not 0 and var name; at += 20)
            needs.Add(NameAt(name));
        return new(found, needs);

        string NameAt(int address)
        {
            var text = file.GetSectionData(address).GetReader();
            var length = text.IndexOf(0);
            return text.ReadUTF8(length);
        }
    }

    /// <summary>Apple, mach-o/loader.h and nlist.h: 64-bit little-endian; load command 0xC names a needed library, 2 the symbol table, whose entries have 16 bytes.</summary>
    private static NativeFile Mac(byte[] file)
    {
        const int LoadDylib = 0xC, SymbolTable = 2, External = 1, Kind = 0xE, Undefined = 0;
        var (exports, needs) = (new HashSet<string>(), new List<string>());
        var at = 32;
        for (var commands = Int(16); commands > 0; commands--, at += Int(at + 4))
            if (Int(at) == LoadDylib)
                needs.Add(Text(at + Int(at + 8)));
            else if (Int(at) == SymbolTable)
                for (var (symbol, left) = (Int(at + 8), Int(at + 12)); left > 0; left--, symbol += 16)
                    if ((file[symbol + 4] & External) != 0 && (file[symbol + 4] & Kind) != Undefined)
                        exports.Add(Text(Int(at + 16) + Int(symbol))[1..]);   // C's names begin with an underscore there
        return new(exports, needs);

        int Int(int offset) => BinaryPrimitives.ReadInt32LittleEndian(file.AsSpan(offset));

        string Text(int offset) => Encoding.UTF8.GetString(file.AsSpan(offset, file.AsSpan(offset).IndexOf((byte)0)));
    }
}
