using System.Text.Json.Serialization;

namespace Mesh.Learning.Questions;

/// <summary>What is kept of a question: numbers, no text. <see cref="QuestionReader"/> makes it.</summary>
/// <param name="Embedding"><see cref="Size"/> signed bytes; only the direction counts.</param>
/// <param name="Length">0 for no text, 1 for <see cref="QuestionReader.MostCharacters"/> or more, logarithmic between.</param>
/// <param name="Foreign">Share of the letters that are not ASCII, 0 to 1: it tells languages apart.</param>
/// <param name="Digits">Share of the words that are numbers, 0 to 1.</param>
/// <param name="Symbols">Share of the words that are operators or brackets, 0 to 1.</param>
/// <param name="Tools">The request offers tools.</param>
public sealed record Question(byte[] Embedding, float Length, float Foreign, float Digits, float Symbols, bool Tools)
{
    /// <summary>Numbers of an embedding.</summary>
    public const int Size = 512;

    private float[]? _direction, _features;

    /// <summary>Null where no model read the question, and in lessons from before format 6.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public StateSketch? State { get; init; }

    /// <summary>The embedding with length 1; all 0 for a text without words.</summary>
    [JsonIgnore]
    public ReadOnlyMemory<float> Direction => _direction ??= Normalised(Embedding);

    /// <summary>The regression's features that are the same for all experts.</summary>
    internal ReadOnlySpan<float> Shared => _features ??= Features.Of(this);

    /// <summary>A direction as signed bytes. Of <see cref="Size"/> numbers it makes an <see cref="Embedding"/>.</summary>
    public static byte[] Pack(ReadOnlySpan<float> vector)
    {
        var most = 0f;
        foreach (var value in vector)
            most = Math.Max(most, Math.Abs(value));
        var bytes = new byte[vector.Length];
        for (var i = 0; most > 0 && i < bytes.Length; i++)
            bytes[i] = (byte)(sbyte)MathF.Round(vector[i] / most * sbyte.MaxValue);
        return bytes;
    }

    internal static float[] Normalised(byte[] embedding)
    {
        var length = MathF.Sqrt(embedding.Sum(value => (sbyte)value * (sbyte)value));
        return Array.ConvertAll(embedding, value => length == 0 ? 0 : (sbyte)value / length);
    }
}
