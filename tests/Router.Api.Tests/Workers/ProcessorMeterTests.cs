using Mesh.Contracts.Experts;
using Mesh.Platform.Power;
using Mesh.Runner.Experts;
using Mesh.Tunnels;
using Microsoft.Extensions.Time.Testing;

namespace Router.Api.Tests.Workers;

public sealed class ProcessorMeterTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly ProcessorMeter _meter;
    private double _total, _others;
    private int _samples;

    public ProcessorMeterTests() => _meter = new(Sample, _time);

    [Fact]
    public void Only_the_time_in_which_a_replica_works_counts()
    {
        var read = _meter.Open();
        var quiet = Run(read, 3, 0.1, isWorking: true);
        Run(read, 100, 1, isWorking: false);
        Assert.Equal(4, _samples);
        var busy = Run(read, 4, 0.9, isWorking: true);
        Assert.Equal((0.1, 0.9), (quiet!.OthersSince(null), busy!.OthersSince(quiet)));
        Assert.Null(Run(read, 1, 1, isWorking: true)!.OthersSince(busy));
    }

    [Fact]
    public void Replicas_share_a_sample_and_a_sleep_does_not_count()
    {
        var (one, other) = (_meter.Open(), _meter.Open());
        one(true);
        other(true);
        Assert.Equal(1, _samples);
        Pass(600, 1);
        Assert.Null(one(true));
    }

    [Theory, InlineData(4, true), InlineData(-1, false), InlineData(1e300, false)]
    public void A_gateway_passes_on_a_machines_sums_if_they_make_sense(double seconds, bool passes)
    {
        var told = new ExpertStatus { Id = ExpertId.Parse("sam"), State = ExpertState.Loading, Processor = new(seconds, 1) };
        Assert.Equal(passes ? told.Processor : null, MachineStatus.Clean(told, "sam").Processor);
    }

    private ProcessorLoad Sample()
    {
        _samples++;
        return new(_total, _others, new Dictionary<int, double>());
    }

    private void Pass(double seconds, double share)
    {
        _time.Advance(TimeSpan.FromSeconds(seconds));
        (_total, _others) = (_total + seconds, _others + share * seconds);
    }

    private ProcessorUse? Run(Func<bool, ProcessorUse?> read, int seconds, double share, bool isWorking)
    {
        var sums = read(isWorking);
        for (var i = 0; i < seconds; i++)
        {
            Pass(1, share);
            sums = read(isWorking);
        }
        return sums;
    }
}
