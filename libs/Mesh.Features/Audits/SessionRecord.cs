using System.Buffers;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;
using Mesh.Fieldprint.Records;

namespace Mesh.Features.Audits;

/// <summary>What this router asked an expert in one session, and what it was answered, as it went over the wire. Safe for concurrent use.</summary>
/// <param name="isDrawn">It will be audited, so everything is kept.</param>
public sealed class SessionRecord(bool isDrawn)
{
    /// <summary>A longer session is audited up to here.</summary>
    private const int MaxKeptBytes = 16 << 20;

    private readonly Transcript _transcript = new();
    private readonly ArrayBufferWriter<byte> _asked = new(256);
    private readonly List<(uint Turn, int Start, int Length)> _turns = [];
    private readonly List<Exchange>? _kept = isDrawn ? [] : null;
    private int _keptBytes;

    /// <summary>Those until now; null where it is not audited.</summary>
    public IReadOnlyList<Exchange>? Steps
    {
        get
        {
            lock (_turns)
                return _kept?.ToArray();
        }
    }

    /// <inheritdoc cref="FrameSender.Send(StepRequest, IBufferWriter{byte})"/>
    public int Ask(FrameSender sender, StepRequest request)
    {
        lock (_turns)
        {
            var start = _asked.WrittenCount;
            var bytes = sender.Send(request, _asked);
            _turns.Add((request.Turn, start, _asked.WrittenCount - start));
            return bytes;
        }
    }

    /// <summary>An answer has come. Whoever asked before it is not answered any more.</summary>
    public void Answer(uint turn, ReadOnlySpan<byte> reply)
    {
        lock (_turns)
        {
            for (var i = 0; i < _turns.Count; i++)
            {
                if (_turns[i].Turn != turn)
                    continue;
                Add(_asked.WrittenSpan.Slice(_turns[i].Start, _turns[i].Length), reply);
                _turns.RemoveRange(0, i + 1);
                if (_turns.Count == 0)
                    _asked.ResetWrittenCount();
                return;
            }
        }
    }

    public void Add(ReadOnlySpan<byte> asked, ReadOnlySpan<byte> reply)
    {
        lock (_turns)
        {
            _transcript.Add(asked, reply);
            Keep(asked, reply);
        }
    }

    /// <inheritdoc cref="Transcript.Seal"/>
    public void Seal(Action<HeadChain> onSealed) => _transcript.Seal(onSealed);

    private void Keep(ReadOnlySpan<byte> asked, ReadOnlySpan<byte> reply)
    {
        if (_kept is null || _keptBytes > MaxKeptBytes)
            return;
        _kept.Add(new(asked.ToArray(), reply.ToArray()));
        _keptBytes += asked.Length + reply.Length;
    }
}
