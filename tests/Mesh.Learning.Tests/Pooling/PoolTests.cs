using Mesh.Learning.Choices;
using Mesh.Learning.Pooling;
using Mesh.Learning.Regression;
using Mesh.Testing.Learning;

namespace Mesh.Learning.Tests.Pooling;

public sealed class PoolTests
{
    /// <summary>Some below the cap, some above it, one with noise.</summary>
    private static readonly Sums[] Contributions = [.. Enumerable.Range(0, 5).Select(i => Contribution.Of(MemberLessons.Of(i, 30 + 400 * i), i == 1 ? 1 : 0, new Random(i)))];

    [Fact]
    public void Expelling_gives_bit_for_bit_the_pool_that_never_had_the_member()
    {
        for (var member = 0; member < Contributions.Length; member++)
        {
            var (expelled, never) = (Of(0, 1, 2, 3, 4).Without($"m{member}", "stranger"), Of([.. Enumerable.Range(0, 5).Except([member]).Reverse()]));
            Assert.Equal(PoolFormat.Write(never), PoolFormat.Write(expelled));
            Assert.Equal(Beliefs(never), Beliefs(expelled));
            Assert.NotEqual(Beliefs(Of(0, 1, 2, 3, 4)), Beliefs(expelled));
        }
    }

    [Fact]
    public void A_member_counts_once() => Assert.Equal(Contributions[1], Of(0).With("m0", Contributions[1]).Total);

    [Fact]
    public void It_is_read_as_it_was_written()
    {
        var read = PoolFormat.Read(PoolFormat.Write(Of(0, 1, 4)));
        Assert.Equal(Of(0, 1, 4).Members, read.Members);
        Assert.Equal(Of(0, 1, 4).Total, read.Total);
    }

    [Fact]
    public void An_expert_takes_less_than_4_KB_with_the_longest_names() =>
        Assert.InRange(PoolFormat.Write(Pool.Empty.With(new('m', 63), new([new(new('e', 64), Contributions[4].Experts[MemberLessons.Counter])]))).Length, 1, 4096);

    /// <summary>Stored pools must stay readable: another layout needs another first line.</summary>
    [Fact]
    public void The_layout_of_version_1_stays()
    {
        var numbers = new long[ExpertSums.Count];
        numbers[0] = 0x0102_03;
        byte[] expected = [.. "mesh-pool/v1\n"u8, 1, 1, (byte)'m', 1, 1, (byte)'e', 3, 2, 1, 0, .. new byte[4 * 559]];
        Assert.Equal(expected, PoolFormat.Write(Pool.Empty.With("m", new([new("e", new(numbers))]))));
    }

    [Fact]
    public void Damaged_bytes_are_refused_or_are_a_pool_that_passes_the_checks()
    {
        var (bytes, random, refused) = (PoolFormat.Write(Of(0, 2)), new Random(3), 0);
        for (var i = 0; i < 200; i++)
        {
            var damaged = bytes.ToArray();
            damaged[i < 40 ? i : random.Next(bytes.Length)] ^= (byte)random.Next(1, 256);
            try
            {
                Assert.All(PoolFormat.Read(damaged).Members.Values, sums => Assert.Null(Contribution.Fault(sums)));
            }
            catch (InvalidDataException)
            {
                refused++;
            }
        }
        Assert.InRange(refused, 100, 200);
        foreach (var wrong in new[] { [], bytes[..^1], bytes[..16], [.. bytes, 0], new byte[PoolFormat.MostBytes + 1] })
            Assert.Throws<InvalidDataException>(() => PoolFormat.Read(wrong));
    }

    [Theory]
    [InlineData("")]
    [InlineData("-lab")]
    [InlineData("Lab")]
    public void A_name_that_is_none_does_not_join(string name) => Assert.Throws<InvalidDataException>(() => Pool.Empty.With(name, Contributions[0]));

    private static Pool Of(params int[] members) => members.Aggregate(Pool.Empty, (pool, member) => pool.With($"m{member}", Contributions[member]));

    private static Belief[] Beliefs(Pool pool)
    {
        var beliefs = new Belief[2];
        new RegressionModel(pool.Total).Advise(MemberLessons.Sum, [new(MemberLessons.Counter), new(MemberLessons.Definer)], beliefs);
        return beliefs;
    }
}
