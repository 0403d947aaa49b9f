using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Serialization;
using Mesh.Contracts.Labels;

namespace Mesh.Features.Memory.Storage;

/// <summary>A correction as it is stored.</summary>
/// <param name="UntrustedMachines">Its owner lets untrusted machines read it.</param>
public sealed record StoredMemory(string Owner, string Question, string Correction, Label Label, bool UntrustedMachines)
{
    /// <summary>Later memories have greater ids.</summary>
    public string Id { get; init; } = "";

    /// <summary>Unix seconds.</summary>
    public long Created { get; init; }

    /// <summary>It is never shown, so nobody can test a guess against the hash.</summary>
    public string Salt { get; init; } = "";

    /// <summary>Its owner agrees that it is shared.</summary>
    public bool IsOffered { get; init; }

    [JsonIgnore]
    public string Hash => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{Salt}\n{Label.Name()}\n{Question.Length}\n{Question}\n{Correction}")));

    [JsonIgnore]
    public int TextBytes => Encoding.UTF8.GetByteCount(Question) + Encoding.UTF8.GetByteCount(Correction);
}
