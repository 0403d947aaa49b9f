using Mesh.Grammar.Machine;
using Mesh.Grammar.Patterns;

namespace Mesh.Grammar.Rules;

/// <summary>One character of a set, in UTF-8.</summary>
/// <param name="set">Without surrogates.</param>
internal sealed class CharacterRule(CharSet set) : Rule
{
    public override void Advance(JsonMachine machine, JsonThread thread, byte next)
    {
        ref var frame = ref thread.Top;   // State: bytes of the character, 0 before it; B: those to come; Value: its bits so far
        if (frame.State > 0)
        {
            if ((next & 0xC0) != 0x80)
                return;
            frame.Value = frame.Value << 6 | (next & 0x3Fu);
            frame.B--;
        }
        else if (next < 0x80)
            (frame.State, frame.Value) = (1, next);
        else if (Utf8.TryLead(next, out frame.B, out _))
            (frame.State, frame.Value) = (frame.B + 1, next & (0x3F >> frame.B));
        else
            return;
        var first = (int)frame.Value << 6 * frame.B;
        // Below the least character of this length there are only overlong forms.
        if (!set.Overlaps(Math.Max(first, Least(frame.State)), first + (1 << 6 * frame.B) - 1))
            return;
        if (frame.B == 0)
            thread.Pop();
        machine.Keep(thread);
    }

    public override int Remaining(JsonThread thread, in Frame frame) => frame.State == 0 ? MinBytes : frame.B;

    protected override int ComputeMinBytes()
    {
        for (var bytes = 1; bytes <= 4; bytes++)
            if (set.Overlaps(Least(bytes), Least(bytes + 1) - 1))
                return bytes;
        return Endless;
    }

    /// <summary>The first character that takes so many bytes.</summary>
    private static int Least(int bytes) => bytes switch { 1 => 0, 2 => 0x80, 3 => 0x800, 4 => 0x10000, _ => CharSet.Last + 1 };
}
