using Mesh.Contracts.Steps;

namespace Mesh.Sampling;

/// <summary>What another process needs to draw as a router does, besides the text, the biases and the constraint.</summary>
/// <param name="Options">Its seed and its biases are not written.</param>
/// <param name="VocabularySize">Of the mixture.</param>
/// <param name="AnswerFrom">The position of the answer's first token.</param>
/// <param name="Key">See <see cref="Sampler.Key"/>.</param>
/// <param name="Coin">See <see cref="Sampler.Coin"/>.</param>
public sealed record DrawSettings(
    SamplingOptions Options, MixMode Mix, int VocabularySize, int AnswerFrom, ulong Key, ulong Coin = 0, bool IsConstrained = false)
{
    private const int MaxBreakers = 1024, MaxBreakerBytes = 255;

    /// <summary>Little-endian fields in the order of <see cref="Read"/>.</summary>
    public byte[] Write()
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        var options = Options;
        Integers((int)Mix, VocabularySize, AnswerFrom);
        writer.Write(Key);
        writer.Write(Coin);
        writer.Write(IsConstrained);
        Numbers(options.Temperature, options.TopP, options.MinP, options.TypicalP, options.TopA);
        Numbers(options.PresencePenalty, options.FrequencyPenalty, options.RepetitionPenalty);
        Integers(options.TopK, options.PenaltyWindow ?? -1);
        if (Has(options.Xtc))
            Numbers(options.Xtc!.Probability, options.Xtc.Threshold);
        if (Has(options.DynamicTemperature))
            Numbers(options.DynamicTemperature!.Range, options.DynamicTemperature.Exponent);
        if (Has(options.Mirostat))
            Numbers(options.Mirostat!.Version, options.Mirostat.Tau, options.Mirostat.Eta);
        if (Has(options.Dry))
        {
            Numbers(options.Dry!.Multiplier, options.Dry.Base);
            Integers(options.Dry.AllowedLength, options.Dry.Window, options.Dry.Breakers.Count);
            foreach (var breaker in options.Dry.Breakers)
            {
                Integers(breaker.Length);
                writer.Write(breaker);
            }
        }
        return bytes.ToArray();

        void Integers(params int[] values) => Array.ForEach(values, writer.Write);
        void Numbers(params float[] values) => Array.ForEach(values, writer.Write);
        bool Has(object? part)
        {
            writer.Write(part is not null);
            return part is not null;
        }
    }

    /// <returns>Null: they are cut short, or a value is out of its range.</returns>
    public static DrawSettings? Read(byte[] bytes)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes));
        try
        {
            var (mix, size, from) = ((MixMode)Integer(0, 1), Integer(1, StepLimits.Vocabulary), Integer(0, StepLimits.Tokens));
            var (key, coin, isConstrained) = (reader.ReadUInt64(), reader.ReadUInt64(), reader.ReadBoolean());
            var options = new SamplingOptions
            {
                Temperature = Number(),
                TopP = Number(),
                MinP = Number(),
                TypicalP = Number(),
                TopA = Number(),
                PresencePenalty = Number(),
                FrequencyPenalty = Number(),
                RepetitionPenalty = Number(),
                TopK = Integer(0),
                PenaltyWindow = Integer(-1) is >= 0 and var window ? window : null,
                Xtc = reader.ReadBoolean() ? new(Number(), Number()) : null,
                DynamicTemperature = reader.ReadBoolean() ? new(Number(), Number()) : null,
                Mirostat = reader.ReadBoolean() ? new((int)Number(), Number(), Number()) : null,
                Dry = reader.ReadBoolean() ? new(Number(), Number(), Integer(0), Integer(1), Breakers()) : null,
            };
            return new(options, mix, size, from, key, coin, isConstrained);
        }
        catch (Exception fault) when (fault is EndOfStreamException or InvalidDataException)
        {
            return null;
        }

        int Integer(int min, int max = int.MaxValue) =>
            reader.ReadInt32() is var value && value >= min && value <= max ? value : throw new InvalidDataException();
        float Number() => reader.ReadSingle() is var value && float.IsFinite(value) ? value : throw new InvalidDataException();
        byte[][] Breakers() => [.. Enumerable.Range(0, Integer(0, MaxBreakers)).Select(_ => reader.ReadBytes(Integer(1, MaxBreakerBytes)))];
    }
}
