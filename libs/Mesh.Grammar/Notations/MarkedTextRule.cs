using Mesh.Grammar.Machine;
using Mesh.Grammar.Rules;

namespace Mesh.Grammar.Notations;

/// <summary>The text of a JSON string without escapes, between two marks that it cannot hold.</summary>
internal sealed class MarkedTextRule : Rule
{
    private readonly TextRule _text;
    private readonly byte[] _mark;
    private readonly LiteralRule? _rest;   // what follows the first byte of the closing mark

    /// <param name="behind">Follows the closing mark.</param>
    public MarkedTextRule(TextRule text, byte[] mark, byte[] behind)
    {
        (_text, _mark) = (text, mark);
        _rest = mark.Length + behind.Length > 1 ? new([[.. mark[1..], .. behind]]) : null;
        Measure();
    }

    public override void Advance(JsonMachine machine, JsonThread thread, byte next)
    {
        ref var read = ref thread.Top.Outer;   // bytes of the opening mark, plus those of what may be the closing one
        if (read < _mark.Length)
        {
            if (next == _mark[read] && (++read < _mark.Length || _text.Read(thread, (byte)'"')))
                machine.Keep(thread);
            return;
        }
        if (next == _mark[0] && machine.Fork(thread) is var ended && _text.Read(ended, (byte)'"'))
        {
            if (_rest is not null)
                ended.Push(_rest);
            machine.Keep(ended);
        }
        read = next == _mark[read - _mark.Length] ? read + 1 : _mark.Length + (next == _mark[0] ? 1 : 0);
        if (read < 2 * _mark.Length && _text.ReadUnescaped(thread, next))
            machine.Keep(thread);
    }

    public override int Remaining(JsonThread thread, in Frame frame) =>
        frame.Outer < _mark.Length ? MinBytes - frame.Outer : Sum(_text.Remaining(thread, frame), _rest?.MinBytes ?? 0);

    protected override int ComputeMinBytes() => Sum(_mark.Length - 1, _text.MinBytes, _rest?.MinBytes ?? 0);
}
