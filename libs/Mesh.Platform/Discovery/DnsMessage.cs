using System.Net;
using System.Text;

namespace Mesh.Platform.Discovery;

internal enum DnsType { A = 1, Ptr = 12, Txt = 16, Srv = 33, Any = 255 }

/// <summary>A question or a record. A record has only the fields of its type.</summary>
/// <param name="Seconds">How long it is valid. 0 withdraws it.</param>
internal sealed record DnsRecord(string Name, DnsType Type, int Seconds = 0)
{
    public string Target { get; init; } = "";

    public int Port { get; init; }

    public IPAddress Address { get; init; } = IPAddress.None;

    public string[] Texts { get; init; } = [];

    public bool Is(string name, DnsType type) => (Type == type || Type == DnsType.Any) && Name.Equals(name, StringComparison.OrdinalIgnoreCase);
}

/// <summary>The part of DNS's wire format that service discovery needs (RFC 1035, 6762 and 6763).</summary>
internal sealed record DnsMessage(bool IsAnswer, DnsRecord[] Questions, DnsRecord[] Records)
{
    private const int AuthoritativeAnswer = 0x8400, Internet = 1, CacheFlush = 0x8000;

    public byte[] ToBytes() =>
    [
        0, 0, .. Number(IsAnswer ? AuthoritativeAnswer : 0), .. Number(Questions.Length), .. Number(Records.Length), 0, 0, 0, 0,
        .. Questions.SelectMany(question => Head(question, Internet)), .. Records.SelectMany(Write),
    ];

    private static byte[] Write(DnsRecord record)
    {
        byte[] data = record.Type switch
        {
            DnsType.A => record.Address.GetAddressBytes(),
            DnsType.Ptr => Name(record.Target),
            DnsType.Srv => [0, 0, 0, 0, .. Number(record.Port), .. Name(record.Target)],
            _ => [.. record.Texts.SelectMany(Text)],
        };
        // All meshes share the pointers' name, so a pointer must not flush the others from a cache.
        return [.. Head(record, record.Type == DnsType.Ptr ? Internet : Internet | CacheFlush), 0, 0, .. Number(record.Seconds), .. Number(data.Length), .. data];
    }

    private static byte[] Head(DnsRecord record, int kind) => [.. Name(record.Name), .. Number((int)record.Type), .. Number(kind)];

    private static byte[] Name(string name) => [.. name.Split('.').SelectMany(Text), 0];

    private static byte[] Text(string text) => [checked((byte)Encoding.UTF8.GetByteCount(text)), .. Encoding.UTF8.GetBytes(text)];

    private static byte[] Number(int value) => [(byte)(value >> 8), (byte)value];
}
