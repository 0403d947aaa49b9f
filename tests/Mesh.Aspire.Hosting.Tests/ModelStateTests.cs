using Aspire.Hosting.MeshModels;

namespace Mesh.Aspire.Hosting.Tests;

public sealed class ModelStateTests
{
    [Theory]
    [InlineData("ready", true, false, "Running"), InlineData("unloaded", true, false, "Running"), InlineData("unloaded", false, false, "Loading")]
    [InlineData("loading", false, false, "Downloading 50%"), InlineData("loading", true, false, "Loading"), InlineData("loading", true, true, "Running")]
    [InlineData("refused", true, true, "FailedToStart"), InlineData("halted", true, true, "Halted")]
    public void A_model_runs_only_while_it_can_answer(string state, bool hasHeader, bool wasRunning, string shown) =>
        Assert.Equal(shown, ModelState.Of(new("sums", state, null, 0.5f, hasHeader ? new(512, null) : null, null, true), wasRunning).Text);
}
