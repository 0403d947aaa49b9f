using Mesh.Contracts.Settings;

namespace Mesh.Contracts.Tests.Settings;

public sealed class TimeRangeAttributeTests
{
    private readonly TimeRangeAttribute _range = new("00:00:00.050", "1.00:00:00");

    [Theory]
    [InlineData(-50, false)]
    [InlineData(49, false)]
    [InlineData(50, true)]
    [InlineData(86_400_000, true)]
    [InlineData(86_400_001, false)]
    public void Both_limits_are_allowed_and_nothing_beyond(int milliseconds, bool allowed) =>
        Assert.Equal(allowed, _range.IsValid(TimeSpan.FromMilliseconds(milliseconds)));

    [Fact]
    public void A_setting_may_be_left_out_but_not_be_of_another_type()
    {
        Assert.True(_range.IsValid(null));
        Assert.False(_range.IsValid(60));
    }

    [Fact]
    public void A_refusal_names_the_setting_and_both_limits() =>
        Assert.Equal("Pause must be between 00:00:00.0500000 and 1.00:00:00.", _range.FormatErrorMessage("Pause"));
}
