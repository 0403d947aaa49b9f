using System.Numerics.Tensors;
using Mesh.Learning.Questions;
using static Mesh.Swarm.Networks.Genome;

namespace Mesh.Swarm.Networks;

/// <summary>512 to 128 (tanh) to 16 to 128 (tanh). Every layer is rows of 128 numbers. All methods work on the question of the last <see cref="Forward"/>.</summary>
internal sealed class Network(Genome genome)
{
    /// <summary>The input of the first layer's bias.</summary>
    private const float Constant = 0.3f;

    /// <summary>The later layers see a question only through 16 numbers, so they would mix questions up if they learned as fast as the first.</summary>
    private const float LaterRate = 0.02f;

    private readonly float[] _weights = Floats(genome.Weights).ToArray(), _bias = new float[Wide];
    private readonly float[] _first = new float[Wide], _code = new float[Narrow], _last = new float[Wide];
    private readonly float[] _firstSlope = new float[Wide], _codeSlope = new float[Narrow], _lastSlope = new float[Wide];
    private SparseQuestion _question = SparseQuestion.Empty;

    public void Forward(SparseQuestion question)
    {
        _question = question;
        TensorPrimitives.Multiply(_bias, Constant, _first);
        for (var i = 0; i < question.Words.Length; i++)
            Add(_first, question.Values[i], Row(Input, question.Words[i]));
        TensorPrimitives.Tanh<float>(_first, _first);
        Array.Clear(_last);
        for (var i = 0; i < Narrow; i++)
            Add(_last, _code[i] = TensorPrimitives.Dot(Row(Down, i), _first), Row(Up, i));
        TensorPrimitives.Tanh<float>(_last, _last);
    }

    /// <summary>The reward that it expects of the expert with these 128 output weights.</summary>
    public float Prefer(float[] head) => TensorPrimitives.Dot(head, _last);

    /// <summary>Finds the gradient of <see cref="Prefer"/>.</summary>
    /// <returns>By how much a <see cref="Step"/> of 1 raises the preference.</returns>
    public float Backward(float[] head)
    {
        head.CopyTo(_lastSlope, 0);
        ThroughTanh(_lastSlope, _last);
        Array.Clear(_firstSlope);
        for (var i = 0; i < Narrow; i++)
            Add(_firstSlope, _codeSlope[i] = TensorPrimitives.Dot(Row(Up, i), _lastSlope), Row(Down, i));
        ThroughTanh(_firstSlope, _first);
        return Square(_firstSlope) * (1 + Constant * Constant) + LaterRate * (Square(_codeSlope) * Square(_first) + Square(_lastSlope) * Square(_code) + Square(_last));
    }

    /// <summary>Moves all layers along the gradient of the last <see cref="Backward"/>.</summary>
    public void Step(float[] head, float size)
    {
        Add(head, LaterRate * size, _last);
        for (var i = 0; i < Narrow; i++)
        {
            Add(Row(Up, i), LaterRate * size * _code[i], _lastSlope);
            Add(Row(Down, i), LaterRate * size * _codeSlope[i], _first);
        }
        Add(_bias, size * Constant, _firstSlope);
        for (var i = 0; i < _question.Words.Length; i++)
            Add(Row(Input, _question.Words[i]), size * _question.Values[i], _firstSlope);
    }

    /// <summary>The response embedding: the question as the agent would retell it, folded to 256 numbers.</summary>
    public void Respond(Span<float> response)
    {
        for (var i = 0; i < ResponseSize; i++)
            response[i] = TensorPrimitives.Dot(Row(Response, i), _last);
    }

    /// <summary>One step of normalised least mean squares that brings the response nearer to the question.</summary>
    public void LearnResponse(float weight)
    {
        Span<float> target = stackalloc float[ResponseSize];
        for (var i = 0; i < _question.Words.Length; i++)
            target[_question.Words[i] % ResponseSize] += _question.Values[i];
        var rate = 0.2f * weight / (1 + Square(_last));
        for (var i = 0; i < ResponseSize; i++)
            Add(Row(Response, i), rate * (target[i] - TensorPrimitives.Dot(Row(Response, i), _last)), _last);
    }

    private Span<float> Row(Range layer, int row) => _weights.AsSpan(layer.Start.Value + row * Wide, Wide);

    private static float Square(float[] vector) => TensorPrimitives.SumOfSquares(vector);

    private static void Add(Span<float> sum, float factor, ReadOnlySpan<float> vector) => TensorPrimitives.MultiplyAdd(vector, factor, sum, sum);

    private static void ThroughTanh(float[] slope, float[] output)
    {
        for (var i = 0; i < slope.Length; i++)
            slope[i] *= 1 - output[i] * output[i];
    }
}

/// <summary>The numbers of a question's direction that are not 0. A short question has few.</summary>
internal sealed record SparseQuestion(short[] Words, float[] Values)
{
    public static SparseQuestion Empty { get; } = new([], []);

    public static SparseQuestion Of(byte[] embedding)
    {
        var count = Question.Size - embedding.AsSpan().Count((byte)0);
        var (words, values) = (new short[count], new float[count]);
        for (int at = -1, i = 0; i < count; i++)
        {
            at += 1 + embedding.AsSpan(at + 1).IndexOfAnyExcept((byte)0);
            (words[i], values[i]) = ((short)at, (sbyte)embedding[at]);
        }
        if (count > 0)
            TensorPrimitives.Divide(values, TensorPrimitives.Norm(values), values);
        return new(words, values);
    }
}
