using System.Runtime;

namespace Architecture.Tests;

public sealed class TestProcessTests
{
    /// <summary>Tests that count allocated bytes fail now and then with it. Directory.Build.props turns it off.</summary>
    [Fact]
    public void Tests_run_without_background_garbage_collection() => Assert.Equal(GCLatencyMode.Batch, GCSettings.LatencyMode);
}
