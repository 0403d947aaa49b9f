using Mesh.Grammar.Machine;

namespace Mesh.Grammar.Rules;

/// <summary>A rule, or nothing: then the byte belongs to what follows.</summary>
public sealed class OptionalRule : Rule
{
    private readonly Rule _some;

    public OptionalRule(Rule some)
    {
        _some = some;
        Measure();
    }

    public override void Advance(JsonMachine machine, JsonThread thread, byte next)
    {
        thread.Pop();
        machine.Deliver(machine.Fork(thread), next);
        if (_some.MinBytes >= Endless || !thread.HasRoomFor(_some))
            return;
        thread.Push(_some);
        machine.Deliver(thread, next);
    }

    public override int Remaining(JsonThread thread, in Frame frame) => 0;

    protected override int ComputeMinBytes() => 0;
}
