using System.Diagnostics;
using Mesh.Inference.Threads;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Inference.Tests.Threads;

/// <summary>Several decode loops on one machine, each with a look at the others.</summary>
public sealed class ThreadChoiceTests : IDisposable
{
    private readonly string _file = Path.Combine(Path.GetTempPath(), $"mesh-cores-{Guid.NewGuid():N}");

    public void Dispose() => File.Delete(_file);

    [Fact]
    public void One_gets_all_cores_and_two_at_a_time_half_of_them_each()
    {
        var (a, b) = (Choice(8), Choice(8));
        Assert.Equal(8, Decode(a));
        Assert.Equal(8, Decode(a));
        a.Begin(1);
        Assert.Equal(4, b.Begin(1).Threads);
        End(a);
        End(b);
        Assert.Equal(4, Decode(a));   // b has begun since a last did
        for (var n = 0; n < 3; n++)
            Decode(a);
        Assert.Equal(8, Decode(a));
    }

    [Fact]
    public void Who_computed_with_others_before_a_pause_begins_with_them_in_mind()
    {
        var all = Enumerable.Range(0, 4).Select(_ => Choice(2)).ToArray();
        for (var round = 0; round < 3; round++)
        {
            var threads = all.Select(c => c.Begin(1).Threads).ToArray();
            Array.ForEach(all, End);
            if (round > 0)
                Assert.Equal([1, 1, 1, 1], threads);
        }
    }

    [Fact]
    public void A_number_that_was_asked_for_stays()
    {
        var (a, b) = (Choice(4), new ThreadChoice(4, isFixed: true, Table.Join()));
        a.Begin(1);
        Assert.Equal((4, TimeSpan.Zero), b.Begin(1));
    }

    [Fact]
    public void A_file_that_cannot_be_shared_leaves_each_process_to_itself()
    {
        Directory.CreateDirectory(_file);
        try
        {
            Assert.Equal(4, new ThreadChoice(4, isFixed: false, CoreTable.Open(_file, NullLogger.Instance).Join(), fastShare: 1).Begin(1).Threads);
        }
        finally
        {
            Directory.Delete(_file);
        }
    }

    /// <summary>On a full disk, the first decode would end the process at a page that has no block yet.</summary>
    [SkippableFact]
    public void The_file_has_its_room_on_the_disk_before_the_first_decode()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "The test asks GNU's stat.");
        _ = Table;
        using var stat = Process.Start(new ProcessStartInfo("stat", ["--format=%b", _file]) { RedirectStandardOutput = true })!;
        Assert.Matches("^[1-9]", stat.StandardOutput.ReadToEnd());
    }

    private CoreTable Table => CoreTable.Open(_file, NullLogger.Instance);

    private ThreadChoice Choice(int cores) => new(cores, isFixed: false, Table.Join(), fastShare: 1);

    private static int Decode(ThreadChoice choice)
    {
        var threads = choice.Begin(1).Threads;
        End(choice);
        return threads;
    }

    /// <summary>It took no time, so it was not kept from its cores.</summary>
    private static void End(ThreadChoice choice) => choice.End(1, TimeSpan.Zero, isLate: false);
}
