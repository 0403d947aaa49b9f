using System.Runtime.InteropServices;
using System.Text.Json.Serialization;

namespace Mesh.Ensemble.Gating;

/// <summary>What is known of the model that reads questions, apart from any expert. A trained gate brings it; for any other reader a router measures it.</summary>
/// <param name="Width">Numbers in a state.</param>
/// <param name="Samples">
/// The last states after ordinary questions, one behind the other, as little-endian half-precision numbers. A new expert's examples are told apart from these.
/// </param>
/// <param name="Messages">Null where the model's states do not show the structure of a message.</param>
public sealed record ReaderProfile([property: JsonRequired] int Width, [property: JsonRequired] byte[] Samples, MessageMap? Messages = null)
{
    public const int MaxSamples = 400;

    /// <summary>With so many bytes of numbers, a gate file is still small enough for a proposal.</summary>
    private const int MaxBytes = 680_000;

    /// <param name="states">At least one, in mixed order: those that there is no room for are left out from the end.</param>
    public static ReaderProfile Of(IReadOnlyList<float[]> states, MessageMap? messages)
    {
        var room = (MaxBytes - (messages?.Words.Weights.Length + messages?.Kinds.Weights.Length ?? 0)) / (2 * states[0].Length);
        Half[] values = [.. states.Take(Math.Clamp(room, 16, MaxSamples)).SelectMany(state => state.Select(value => (Half)value))];
        return new(states[0].Length, MemoryMarshal.AsBytes(values.AsSpan()).ToArray(), messages);
    }

    /// <summary>Each of <see cref="Samples"/>.</summary>
    public List<float[]> States() => [.. MemoryMarshal.Cast<byte, Half>(Samples).ToArray().Select(value => (float)value).Chunk(Width)];

    /// <summary>Whether its sizes agree and its numbers are in range.</summary>
    public bool IsSound() => Width is > 0 and <= 1 << 16 && Samples is { Length: > 0 } && Samples.Length % (2 * Width) == 0 && Samples.Length / (2 * Width) <= MaxSamples
        && MemoryMarshal.Cast<byte, Half>(Samples).ToArray().All(Half.IsFinite) && Messages?.Fits(Width) != false;
}
