using Mesh.Contracts.Experts;
using Mesh.Joining.Local;
using Mesh.Testing;

namespace Expert.Worker.Tests.Joining;

public sealed class BundledSummaryTests
{
    private static readonly string[] Bundled = ["arithmetic", "code", "generalist", "lexicon", "scripture", "unix"];

    [Fact]
    public void One_bundled_model_speaks_for_all_but_faults_are_said()
    {
        var said = Say(Bundled);
        Assert.Equal(["pi.arithmetic is loaded.", "pi.unix cannot run here: no memory."], said.Where(line => line.StartsWith("pi.", StringComparison.Ordinal)));
        Assert.Single(said, line => line.Contains("six bundled models"));
    }

    [Fact]
    public void Models_that_somebody_chose_are_all_reported() => Assert.Equal(3, Say("code", "unix").Count);

    private static List<string> Say(params string[] names)
    {
        var said = new List<string>();
        MachineModel[] models = [.. names.Select(name => new MachineModel(Checkout.Spec(name), ModelOrigin.Fetched, ExpertId.Parse($"pi.{name}")))];
        var summary = new BundledSummary(() => models, said.Add);
        foreach (var name in names)
            summary.Say($"pi.{name} is loaded.");
        summary.Say("pi.unix cannot run here: no memory.");
        return said;
    }
}
