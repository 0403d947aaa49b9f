using System.Buffers;

namespace Mesh.Contracts.Steps;

/// <summary>
/// How the router draws the tokens that follow a step, so that the expert can foresee them. Reusable.
/// On the wire it stands before the step: session (u64), turn, <see cref="AboutSampling"/> and the length of the rest (varints),
/// the step's credit and <see cref="IsCertain"/> (varints), Mirostat's limit (f64), the settings and the form (varint length and bytes each).
/// It is no part of what an expert signs.
/// </summary>
public sealed class StepSampling
{
    public const int MaxSettingsBytes = 1 << 16, MaxFormBytes = 1 << 20;

    /// <summary>In the place of a step's position.</summary>
    private const uint AboutSampling = (1 << 30) + 2;

    private const int Varint = 5;

    private byte[] _settings = [];
    private int _length;

    /// <summary>As <c>Mesh.Sampling.DrawSettings</c> writes them; empty: the step has no sampling. Setting them makes a copy.</summary>
    public ReadOnlySpan<byte> Settings
    {
        get => _settings.AsSpan(0, _length);
        set
        {
            if (_settings.Length < value.Length)
                _settings = new byte[value.Length];
            value.CopyTo(_settings);
            _length = value.Length;
        }
    }

    /// <summary>The greatest surprisal that Mirostat allows the next token, in bits.</summary>
    public double MirostatLimit { get; set; }

    /// <summary>
    /// The router draws from this expert alone, so it will take every guess. Then replies may come in bursts, and a recurrent model keeps no way back.
    /// </summary>
    public bool IsCertain { get; set; }

    /// <summary>The answer's constraint, as <c>Mesh.Chat.AnswerConstraint</c> writes it. A session sends it with its prompt, and only then.</summary>
    public byte[]? Form { get; set; }

    /// <summary>An encoded request without its sampling.</summary>
    public static ReadOnlySpan<byte> Skip(ReadOnlySpan<byte> request)
    {
        var reader = new WireReader(request);
        Take(ref reader);
        return reader.Rest;
    }

    public void CopyFrom(StepSampling other)
    {
        Settings = other.Settings;
        (MirostatLimit, IsCertain, Form) = (other.MirostatLimit, other.IsCertain, other.Form);
    }

    internal void Clear() => (_length, MirostatLimit, IsCertain, Form) = (0, 0, false, null);

    internal static void Write(StepRequest request, IBufferWriter<byte> target)
    {
        var sampling = request.Sampling;
        if (sampling._length == 0)
            return;
        ReadOnlySpan<byte> form = sampling.Form;
        var length = BytesOf(request.Credit) + 1 + sizeof(double)
            + BytesOf(sampling._length) + sampling._length + BytesOf(form.Length) + form.Length;
        var writer = new WireWriter(target.GetSpan(8 + 3 * Varint + length));
        writer.UInt64(request.Session.Value);
        writer.Varint(request.Turn);
        writer.Varint(AboutSampling);
        writer.Varint((uint)length);
        writer.Varint((uint)request.Credit);
        writer.Varint(sampling.IsCertain ? 1u : 0);
        writer.UInt64(BitConverter.DoubleToUInt64Bits(sampling.MirostatLimit));
        writer.Varint((uint)sampling._length);
        writer.Bytes(sampling.Settings);
        writer.Varint((uint)form.Length);
        writer.Bytes(form);
        target.Advance(writer.Written);

        static int BytesOf(int varint) => int.Log2(varint) / 7 + 1;
    }

    /// <summary>Moves behind a sampling, if one comes next.</summary>
    /// <returns>What <see cref="Read"/> takes; empty without one.</returns>
    internal static ReadOnlySpan<byte> Take(scoped ref WireReader reader)
    {
        var ahead = reader;
        ahead.UInt64();
        ahead.Varint("turn");
        if (ahead.Varint("position") != AboutSampling)
            return default;
        var bytes = ahead.Take(ahead.Varint(StepLimits.FrameBytes, "the sampling's length"));
        if (bytes.IsEmpty)
            ahead.Fail("The sampling is empty.");
        reader = ahead;
        return bytes;
    }

    /// <param name="into">Has the rest of its step.</param>
    /// <returns>What is wrong with it, or null.</returns>
    internal static string? Read(ReadOnlySpan<byte> bytes, StepRequest into)
    {
        var sampling = into.Sampling;
        var reader = new WireReader(bytes);
        into.Credit = reader.Varint(StepLimits.Credit, "credit");
        sampling.IsCertain = reader.Varint(1, "certainty") == 1;
        sampling.MirostatLimit = BitConverter.UInt64BitsToDouble(reader.UInt64());
        sampling.Settings = reader.Take(reader.Varint(MaxSettingsBytes, "the settings' length"));
        sampling.Form = reader.Take(reader.Varint(MaxFormBytes, "the form's length")) is { IsEmpty: false } form ? form.ToArray() : null;
        if (sampling._length == 0 || !reader.Rest.IsEmpty || (into.Credit > 0 && into.Continuation != 1))
            reader.Fail("A sampling needs settings and must end with its form. A step with credit has a continuation of 1.");
        return reader.Error;
    }
}
