using Mesh.Inference.Windows;

namespace Mesh.Experiments.Windows;

/// <summary>A batch window with any <see cref="WindowPolicy"/>.</summary>
public sealed class PolicyWindow : BatchWindow
{
    /// <summary>However slow decodes are: nobody may take an expert that waits for one that hangs.</summary>
    internal static readonly TimeSpan MostPatience = TimeSpan.FromSeconds(2);

    private readonly TimeProvider _time;
    private readonly IPhaseBoundary? _phase;
    private readonly long _most;
    private WindowPolicy _inForce;

    /// <param name="gathering">
    /// Not used in a trial: it would keep together those whom the other arm has brought into step, also where that costs more than it brings.
    /// </param>
    /// <param name="phase">Whose boundary opens the windows of <see cref="WindowPolicy.Phases"/>.</param>
    /// <exception cref="ArgumentException">The policy needs a phase and none is given.</exception>
    public PolicyWindow(TimeProvider time, int seats, WindowPolicy policy, TimeSpan gathering = default, IPhaseBoundary? phase = null)
        : base(time, seats, policy == WindowPolicy.Auto ? TimeSpan.Zero : gathering)
    {
        if (policy == WindowPolicy.Phases && phase is null)
            throw new ArgumentException("Windows by phase need a phase.", nameof(phase));
        (_time, _phase, _most) = (time, phase, Ticks(MostPatience));
        Trial = policy == WindowPolicy.Auto ? new(time) : null;
        _inForce = Trial?.Arm ?? policy;
    }

    public override WindowPolicy Policy => _inForce;

    /// <summary>What the trial has found so far; null where the policy is fixed.</summary>
    public WindowTrial? Trial { get; }

    public override WindowState State => new(Policy, Trial?.Gain ?? 0, Trial?.Trials ?? 0, MeanBatch);

    public override void EndDecode()
    {
        base.EndDecode();
        Trial?.OnDecode(DecodeTime);
        Follow();
    }

    public override void Answer(int seat)
    {
        Trial?.OnAnswer();
        base.Answer(seat);
    }

    /// <summary>Takes the arm of the moment; a change to waiting for all begins with a hold.</summary>
    protected override void Follow()
    {
        if (Trial is null || Trial.Look() == _inForce)
            return;
        _inForce = Trial.Arm;
        ForgetLimit();
        // Who is alone has nobody to come into step with.
        if (_inForce != WindowPolicy.AllExpected || Taken < 2)
            return;
        var rally = new Rally(_time, DecodeTime);
        Hold(rally.Begin, rally.HoldEnd);
    }

    protected override long Limit(long first, long decode) => Policy switch
    {
        WindowPolicy.AtOnce => base.Limit(first, decode),
        WindowPolicy.HalfDecode => first + decode / 2,
        WindowPolicy.Phases => _phase!.NextAfter(first),
        _ => AllExpectedLimit(first, decode),
    };

    private long AllExpectedLimit(long first, long decode)
    {
        var rally = new Rally(_time, DecodeTime);
        var limit = first + decode;
        return Math.Min(first < rally.End ? Math.Max(limit, rally.End) : limit, first + _most);
    }
}
