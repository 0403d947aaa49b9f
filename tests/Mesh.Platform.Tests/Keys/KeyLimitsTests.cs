using Mesh.Platform.Keys;
using Mesh.Testing;

namespace Mesh.Platform.Tests.Keys;

public sealed class KeyLimitsTests : IDisposable
{
    private static readonly DateTimeOffset Now = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly string Hash = new('a', 64);

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_file_from_before_limits_opens_and_only_a_limited_line_changes()
    {
        string[] old = [$"old {Hash}", $"ann {Hash} user  # her laptop"];
        var keys = new ApiKeyFile(_folder.Write("keys", string.Join("\r\n", old)));
        Assert.All(keys.List(), key => Assert.Equal(KeyLimits.None, key.Limits));

        keys.SetLimits("ann", _ => new(["my model #2, 5%", "mesh"], 500, Now));
        var lines = File.ReadAllLines(keys.FilePath);
        Assert.Equal([old[0], $"ann {Hash} user models=my%20model%20%232%2C%205%25,mesh tokens-per-day=500 expires=2030-01-01T00:00:00Z  # her laptop"], lines);
        Assert.Equal(["my model #2, 5%", "mesh"], keys.List()[1].Limits.Models!);
        keys.SetLimits("ann", _ => KeyLimits.None);
        Assert.Equal(old, File.ReadAllLines(keys.FilePath));
    }

    /// <summary>Releases without limits take only lines of two or three words.</summary>
    [Fact]
    public void Any_limit_is_a_further_word_of_the_line()
    {
        foreach (var limits in new KeyLimits[] { new(["a"]), new(TokensPerDay: 1), new(Expires: Now) })
            Assert.Equal(4, ApiKeyFile.Create("ann", ApiKeyRole.User, limits).Line.Split('#')[0].Split(' ').Length);
    }

    [Fact]
    public void A_key_with_a_budget_or_models_is_never_an_admin()
    {
        var keys = new ApiKeyFile(_folder.Write("keys", $"old {Hash}\nann {Hash} admin tokens-per-day=5"));
        Assert.False(keys.List()[1].IsAdmin);
        Assert.Throws<ArgumentException>(() => keys.SetRole("ann", ApiKeyRole.Admin));
        Assert.Throws<ArgumentException>(() => keys.SetLimits("old", _ => new(["a"])));
        Assert.True(keys.SetLimits("old", _ => new(Expires: Now)));
    }

    [Theory, InlineData("models=a"), InlineData("user models="), InlineData("user speed=1"), InlineData("user expires=30d")]
    [InlineData("user tokens-per-day=1 tokens-per-day=2")]
    public void A_limit_that_is_not_understood_opens_nothing(string words) =>
        Assert.Contains("line 1", Assert.Throws<InvalidDataException>(new ApiKeyFile(_folder.Write("keys", $"ann {Hash} {words}")).List).Message);

    [Theory, InlineData("30d", "2030-01-31T00:00:00Z"), InlineData("1.5h", "2030-01-01T01:30:00Z"), InlineData("2030-01-01", "2030-01-01T23:59:59Z")]
    [InlineData("2030-06-01T12:00+02:00", "2030-06-01T10:00:00Z"), InlineData("2030-06-01T12:00:30Z", "2030-06-01T12:00:30Z")]
    public void An_expiry_is_a_duration_a_day_or_a_time(string text, string time) => Assert.Equal(time, KeyLimits.TextOf(KeyLimits.ParseExpiry(text, Now)));

    [Theory, InlineData(""), InlineData("30"), InlineData("0d"), InlineData("-1d"), InlineData("NaNd"), InlineData("99999999d"), InlineData("2029-12-31")]
    [InlineData("01/02/2031")]
    public void Any_other_expiry_is_refused(string text) => Assert.Throws<ArgumentException>(() => KeyLimits.ParseExpiry(text, Now));
}
