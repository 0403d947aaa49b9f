using Mesh.Grammar.Machine;

namespace Mesh.Grammar.Rules;

/// <summary>A rule several times, once at least.</summary>
/// <param name="most">Null without an end.</param>
internal sealed class RepeatRule(Rule item, int least, int? most) : Rule
{
    private readonly int _least = Math.Max(1, least);

    public override void Advance(JsonMachine machine, JsonThread thread, byte next)
    {
        if (thread.Top.A >= _least)   // A: items begun
        {
            var ended = machine.Fork(thread);
            ended.Pop();
            machine.Deliver(ended, next);
        }
        ref var frame = ref thread.Top;
        if (most is null)
            frame.A = Math.Min(frame.A + 1, _least);   // more need no count, so that readings that differ in it alone are one
        else if (++frame.A == most)
            thread.Pop();
        if (!thread.HasRoomFor(item))
            return;
        thread.Push(item);
        machine.Deliver(thread, next);
    }

    public override int Remaining(JsonThread thread, in Frame frame) => Sum((long)Math.Max(0, _least - frame.A) * item.MinBytes);

    protected override int ComputeMinBytes() => Sum((long)_least * item.MinBytes);

    protected override int ComputeMinDepth() => 1 + item.MinDepth;
}
