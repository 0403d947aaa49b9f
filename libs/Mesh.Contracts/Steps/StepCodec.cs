using System.Buffers;
using System.Text;
using Mesh.Contracts.Images;

namespace Mesh.Contracts.Steps;

/// <summary>
/// Wire form of <see cref="StepRequest"/> and <see cref="StepReply"/>. A message says itself where it ends, so a batch is several one after the other.
/// Request: session (u64), turn, position, tokens, drafts, scores, continuation (varints), if a continuation is wanted its temperature (f32) and, above 0, key (u64), token ids (varints).
/// Reply: session (u64), turn (varint), status (byte), need-from, microseconds (varints), scores (varint count, f32 each), distributions (varint count,
/// <see cref="SparseCodec"/> each), continuation (varint count, varints).
/// With the status Ok, need-from holds the cached tokens.
/// A request with biases has <see cref="Extended"/> added to its continuation, and ends with them. A reply with extra tokens has it added to its count of distributions,
/// and each distribution is followed by its own. Both are <see cref="TokenValues"/>.
/// A request with <see cref="AboutImage"/> as its position goes on with an <see cref="ImageStep"/>. Its reply ends with the tokens
/// (varint count, varints) or the fault (varint length, UTF-8), where its status has those.
/// A request with a <see cref="CacheScope"/>
/// has <see cref="Extended"/> added to its drafts. <see cref="CacheScope.Packed"/> (u64) and the position (varint) follow them.
/// With <see cref="AboutStates"/> as its position, a request goes on with a <see cref="StateStep"/>. Its reply ends with a length and bytes.
/// A request may have a <see cref="StepSampling"/> before it.
/// </summary>
public static class StepCodec
{
    private const int Varint = 5;

    /// <summary>A bit above every count that it is added to.</summary>
    private const int Extended = 32;

    private const uint AboutImage = 1 << 30, AboutStates = AboutImage + 1;
    private const int MaxFaultBytes = 1024;

    public static void Write(StepRequest request, IBufferWriter<byte> target)
    {
        var scope = request.Scope;
        StepSampling.Write(request, target);
        var about = request.Image?.MaxBytes ?? request.State?.MaxBytes ?? 0;
        var writer = new WireWriter(target.GetSpan(16 + 7 * Varint + 12 + Varint * request.TokenCount + request.Biases.MaxBytes + about));
        writer.UInt64(request.Session.Value);
        writer.Varint(request.Turn);
        if (request.Image is { } image)
        {
            writer.Varint(AboutImage);
            image.Write(ref writer);
            target.Advance(writer.Written);
            return;
        }
        if (request.State is { } state)
        {
            writer.Varint(AboutStates);
            state.Write(ref writer);
            target.Advance(writer.Written);
            return;
        }
        writer.Varint((uint)request.Position);
        writer.Varint((uint)request.TokenCount);
        writer.Varint((uint)(request.Drafts + (scope.Owner != 0 ? Extended : 0)));
        if (scope.Owner != 0)
        {
            writer.UInt64(scope.Packed);
            writer.Varint((uint)scope.PrivateFrom);
        }
        writer.Varint((uint)request.Scores);
        writer.Varint((uint)(request.Continuation + (request.Biases.Count > 0 ? Extended : 0)));
        if (request.Continuation > 0)
        {
            writer.Single(request.DraftTemperature);
            if (request.DraftTemperature > 0f)
                writer.UInt64(request.DraftKey);
        }
        foreach (var token in request.Tokens)
            writer.Varint((uint)token);
        if (request.Biases.Count > 0)
            request.Biases.Write(ref writer);
        target.Advance(writer.Written);
    }

    /// <summary>Reads one request from the start of <paramref name="source"/> and moves it behind; on <c>false</c> nothing in <paramref name="into"/> counts.</summary>
    public static bool TryRead(ref ReadOnlySpan<byte> source, StepRequest into, out string? error)
    {
        var reader = new WireReader(source);
        var sampling = StepSampling.Take(ref reader);
        var session = new SessionId(reader.UInt64());
        var turn = reader.Varint("turn");
        var position = reader.Varint("position");
        // A gateway looks for steps about states only at the start of a frame.
        if (!sampling.IsEmpty)
            reader.AtMost(position, StepLimits.Tokens, "position");
        if (position == AboutImage)
        {
            into.Reset(session, turn, 0);
            into.Image = ImageStep.Read(ref reader);
            return Finish(ref source, in reader, out error);
        }
        if (position == AboutStates)
        {
            into.Reset(session, turn, 0);
            into.State = StateStep.Read(ref reader);
            return Finish(ref source, in reader, out error);
        }
        into.Reset(session, turn, reader.AtMost(position, StepLimits.Tokens, "position"));
        var count = reader.Varint(StepLimits.Tokens, "the number of tokens");
        into.Drafts = ReadCount(ref reader, StepLimits.Drafts, "drafts", out var hasScope);
        if (hasScope)
            into.Scope = CacheScope.Unpack(reader.UInt64(), reader.Varint(CacheScope.Nowhere, "the first private position"));
        into.Scores = reader.Varint(StepLimits.Tokens, "scores");
        into.Continuation = ReadCount(ref reader, StepLimits.Drafts, "continuation", out var hasBiases);
        if (into.Continuation > 0)
        {
            into.DraftTemperature = reader.Single();
            if (!(into.DraftTemperature is >= 0f and <= StepLimits.Temperature))
                reader.Fail($"The temperature of the continuation is {into.DraftTemperature}; it must be 0 to {StepLimits.Temperature}.");
            if (into.DraftTemperature > 0f)
                into.DraftKey = reader.UInt64();
        }
        if (reader.Error is null && (count == 0 || into.Drafts >= count || into.Scores > count))
            reader.Fail("A step needs at least one token, more tokens than drafts, and no more scores than tokens.");
        for (var i = 0; i < count && reader.Error is null; i++)
            into.Append(ReadToken(ref reader));
        if (hasBiases)
            into.Biases.Read(ref reader, StepLimits.Biases, float.NegativeInfinity, StepLimits.Bias);
        if (!sampling.IsEmpty && reader.Error is null && StepSampling.Read(sampling, into) is { } fault)
            reader.Fail(fault);
        return Finish(ref source, in reader, out error);
    }

    /// <summary>A step that the expert computed ahead, as a transcript has it: with the turn of the step that began the stream.</summary>
    public static void WriteAhead(SessionId session, uint turn, int position, int token, IBufferWriter<byte> target)
    {
        var writer = new WireWriter(target.GetSpan(8 + 7 * Varint));
        writer.UInt64(session.Value);
        // One token; no drafts, scores or continuation.
        foreach (var value in (ReadOnlySpan<uint>)[turn, (uint)position, 1, 0, 0, 0, (uint)token])
            writer.Varint(value);
        target.Advance(writer.Written);
    }

    public static void Write(StepReply reply, IBufferWriter<byte> target)
    {
        var bound = 8 + 1 + 7 * Varint + 4 * reply.ScoreCount + SparseCodec.MaxBytes * reply.DistributionCount + Varint * reply.ContinuationCount;
        var hasExtra = false;
        foreach (var distribution in reply.Distributions)
            (bound, hasExtra) = (bound + distribution.Extra.MaxBytes, hasExtra || distribution.Extra.Count > 0);
        var writer = new WireWriter(target.GetSpan(bound));
        writer.UInt64(reply.Session.Value);
        writer.Varint(reply.Turn);
        writer.Byte((byte)reply.Status);
        writer.Varint((uint)(reply.Status == StepStatus.Ok ? reply.Cached : reply.NeedFrom));
        writer.Varint(reply.ComputeMicroseconds);
        writer.Varint((uint)reply.ScoreCount);
        foreach (var score in reply.Scores)
            writer.Single(score);
        writer.Varint((uint)(reply.DistributionCount + (hasExtra ? Extended : 0)));
        foreach (var distribution in reply.Distributions)
        {
            SparseCodec.Write(ref writer, distribution);
            if (hasExtra)
                distribution.Extra.Write(ref writer);
        }
        writer.Varint((uint)reply.ContinuationCount);
        foreach (var token in reply.Continuation)
            writer.Varint((uint)token);
        target.Advance(writer.Written);
        if (reply.Status == StepStatus.StateDone)
            WriteState(reply.State, target);
        else if (reply.Status >= StepStatus.ImageReady)
            WriteImage(reply, target);
    }

    /// <summary>Reads one reply from the start of <paramref name="source"/> and moves it behind; on <c>false</c> nothing in <paramref name="into"/> counts.</summary>
    public static bool TryRead(ref ReadOnlySpan<byte> source, StepReply into, out string? error)
    {
        var reader = new WireReader(source);
        var session = new SessionId(reader.UInt64());
        var turn = reader.Varint("turn");
        into.Reset(session, turn);
        var status = reader.Byte();
        if (status > (byte)StepStatus.StateDone)
            reader.Fail($"{status} is not a valid status.");
        into.Status = (StepStatus)status;
        var position = reader.Varint(StepLimits.Tokens, "need-from");
        (into.Cached, into.NeedFrom) = into.Status == StepStatus.Ok ? (position, 0) : (0, position);
        into.ComputeMicroseconds = reader.Varint("microseconds");
        var scores = reader.Varint(StepLimits.Tokens, "the number of scores");
        for (var i = 0; i < scores && reader.Error is null; i++)
        {
            var score = reader.Single();
            if (!float.IsFinite(score) || score > 0f)
                reader.Fail($"A score is {score}; it must be finite and at most 0.");
            into.AddScore(score);
        }
        var distributions = ReadCount(ref reader, StepLimits.Drafts + 1, "the number of distributions", out var hasExtra);
        for (var i = 0; i < distributions && reader.Error is null; i++)
        {
            var distribution = into.AddDistribution();
            SparseCodec.Read(ref reader, distribution);
            if (hasExtra)
                distribution.Extra.Read(ref reader, StepLimits.Biases + StepLimits.Entries, StepLimits.MinLogProbability, 0f);
        }
        var continuation = reader.Varint(StepLimits.Drafts, "the number of continuation tokens");
        for (var i = 0; i < continuation && reader.Error is null; i++)
            into.AddContinuation(reader.Varint(StepLimits.Vocabulary - 1, "a token id"));
        if (into.Status == StepStatus.StateDone)
            into.State = reader.Take(reader.Varint(StateStep.MaxReplyBytes, "the state's length")).ToArray();
        else if (into.Status >= StepStatus.ImageReady)
            ReadImage(ref reader, into);
        into.WireBytes = source.Length - reader.Rest.Length;
        return Finish(ref source, in reader, out error);
    }

    /// <summary>Whose answer an encoded reply is, so that its place can be found before it is read. A turn that is no varint comes out as 0 and fails when read.</summary>
    public static bool TryPeekReply(ReadOnlySpan<byte> source, out SessionId session, out uint turn)
    {
        var reader = new WireReader(source);
        session = new(reader.UInt64());
        turn = reader.Varint("turn");
        return source.Length > sizeof(ulong);
    }

    /// <param name="start">Of an encoded request.</param>
    internal static bool IsAboutStates(ReadOnlySpan<byte> start)
    {
        var reader = new WireReader(start);
        reader.UInt64();
        reader.Varint("turn");
        return reader.Varint("position") == AboutStates;
    }

    private static void WriteState(ReadOnlySpan<byte> state, IBufferWriter<byte> target)
    {
        var writer = new WireWriter(target.GetSpan(Varint + state.Length));
        writer.Varint((uint)state.Length);
        writer.Bytes(state);
        target.Advance(writer.Written);
    }

    private static void WriteImage(StepReply reply, IBufferWriter<byte> target)
    {
        var writer = new WireWriter(target.GetSpan(Varint * (1 + reply.ImageTokens.Length) + MaxFaultBytes));
        if (reply.Status == StepStatus.ImageReady)
        {
            writer.Varint((uint)reply.ImageTokens.Length);
            foreach (var token in reply.ImageTokens)
                writer.Varint((uint)token);
        }
        else
        {
            byte[] fault = [.. Encoding.UTF8.GetBytes(reply.ImageFault).Take(MaxFaultBytes)];
            writer.Varint((uint)fault.Length);
            writer.Bytes(fault);
        }
        target.Advance(writer.Written);
    }

    private static void ReadImage(ref WireReader reader, StepReply into)
    {
        if (into.Status != StepStatus.ImageReady)
        {
            var fault = Encoding.UTF8.GetString(reader.Take(reader.Varint(MaxFaultBytes, "the fault's length")));
            into.ImageFault = string.Concat(fault.Select(letter => char.IsControl(letter) ? ' ' : letter));
            return;
        }
        into.ImageTokens = new int[reader.Varint(Math.Min(StepLimits.Tokens, reader.Rest.Length), "the number of an image's tokens")];
        for (var i = 0; i < into.ImageTokens.Length && reader.Error is null; i++)
            into.ImageTokens[i] = ReadToken(ref reader);
    }

    internal static int ReadToken(ref WireReader reader) =>
        reader.Varint("a token id") is var id && ImageCells.IsCell((int)id) ? (int)id : reader.AtMost(id, StepLimits.Vocabulary - 1, "a token id");

    private static int ReadCount(ref WireReader reader, int max, string field, out bool isExtended)
    {
        var value = reader.Varint(field);
        var count = value & ~(uint)Extended;
        isExtended = count != value;
        if (count <= max)
            return (int)count;
        reader.Fail($"{field} is {value}; at most {max} is allowed.");
        return 0;
    }

    private static bool Finish(ref ReadOnlySpan<byte> source, in WireReader reader, out string? error)
    {
        error = reader.Error;
        if (error is null)
            source = reader.Rest;
        return error is null;
    }
}
