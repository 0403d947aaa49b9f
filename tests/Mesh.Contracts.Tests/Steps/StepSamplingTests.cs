using System.Buffers;
using Mesh.Contracts.Steps;

namespace Mesh.Contracts.Tests.Steps;

public sealed class StepSamplingTests
{
    [Theory, InlineData(0), InlineData(127), InlineData(128), InlineData(20_000)]
    public void A_step_keeps_its_sampling_and_is_signed_without_it(int formBytes)
    {
        var (step, read) = (Step(), new StepRequest());
        var plain = Encoded(step);
        (step.Credit, step.Sampling.MirostatLimit, step.Sampling.Form) = (StepLimits.Credit, 9.5, formBytes == 0 ? null : new byte[formBytes]);
        step.Sampling.Settings = [1, 2, 3];
        step.Sampling.IsCertain = formBytes % 2 == 0;
        ReadOnlySpan<byte> bytes = Encoded(step);
        Assert.Equal(plain, StepSampling.Skip(bytes));
        Assert.True(StepCodec.TryRead(ref bytes, read, out _) && bytes.IsEmpty);
        Assert.Equal(Encoded(step), Encoded(read));
    }

    [Fact]
    public void What_breaks_a_rule_or_is_cut_short_is_refused()
    {
        Action<StepRequest>[] faults =
        [
            step => step.Credit = StepLimits.Credit + 1, step => step.Continuation = 2,
            step => step.Sampling.Form = new byte[StepSampling.MaxFormBytes + 1], step => step.State = new(StateAction.List) { Text = new[] { 1 } },
        ];
        Assert.All(faults, fault => Assert.False(IsRead(Encoded(Streamed(fault)))));
        var whole = Encoded(Streamed(_ => { }));
        Assert.Equal([whole.Length], Enumerable.Range(0, whole.Length + 1).Where(length => IsRead(whole.AsSpan(0, length))));
    }

    [Fact]
    public void A_step_that_was_computed_ahead_is_written_as_a_plain_one()
    {
        var (step, bytes) = (Step(), new ArrayBufferWriter<byte>());
        step.GoAhead(300, accepted: 6);
        step.Continuation = 0;
        StepCodec.WriteAhead(step.Session, step.Turn, position: 6, token: 300, bytes);
        Assert.Equal(Encoded(step), bytes.WrittenSpan);
    }

    private static StepRequest Step()
    {
        var step = new StepRequest { Session = new(9), Turn = 200, Position = 4, Continuation = 1 };
        step.Append([1, 2]);
        return step;
    }

    private static StepRequest Streamed(Action<StepRequest> change)
    {
        var step = Step();
        step.Credit = 4;
        step.Sampling.Settings = [1];
        change(step);
        return step;
    }

    private static bool IsRead(ReadOnlySpan<byte> bytes) => StepCodec.TryRead(ref bytes, new StepRequest(), out _);

    private static byte[] Encoded(StepRequest step)
    {
        var bytes = new ArrayBufferWriter<byte>();
        StepCodec.Write(step, bytes);
        return bytes.WrittenSpan.ToArray();
    }
}
