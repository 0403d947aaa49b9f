using System.Collections;
using System.Security.Cryptography;
using System.Text;
using System.Text.Unicode;

namespace Mesh.Inference.Gguf;

/// <summary>An array of strings as it lies in the file. A vocabulary has 300,000 of them, so each is decoded only when it is asked for.</summary>
/// <param name="bytes">Each string after its length of eight bytes.</param>
/// <param name="ends">Where each one ends in <paramref name="bytes"/>.</param>
internal sealed class GgufStrings(ReadOnlyMemory<byte> bytes, int[] ends) : IReadOnlyList<string>
{
    public int Count => ends.Length;

    /// <summary>Equal for equal arrays.</summary>
    public string Digest => field ??= Convert.ToHexStringLower(SHA256.HashData(bytes.Span));

    public string this[int index] => Decode(BytesOf(index));

    public ReadOnlySpan<byte> BytesOf(int index) => bytes.Span[((index == 0 ? 0 : ends[index - 1]) + sizeof(long))..ends[index]];

    /// <summary>Quick for a text that no string has even as a part.</summary>
    public bool Has(string text) => bytes.Span.IndexOf(Encoding.UTF8.GetBytes(text)) >= 0 && this.Contains(text);

    /// <summary>Bytes that are no UTF-8 come out marked, so that different ones stay different.</summary>
    public static string Decode(ReadOnlySpan<byte> text) => Utf8.IsValid(text) ? Encoding.UTF8.GetString(text) : '\uffff' + Encoding.Latin1.GetString(text);

    public IEnumerator<string> GetEnumerator() => Enumerable.Range(0, Count).Select(index => this[index]).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
