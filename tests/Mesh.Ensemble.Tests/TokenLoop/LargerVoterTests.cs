using Mesh.Contracts.Experts;

namespace Mesh.Ensemble.Tests.TokenLoop;

public sealed class LargerVoterTests : DelayedExperts
{
    [Theory, InlineData(0, false), InlineData(1, false), InlineData(0, true)]
    public void Smaller_models_do_not_go_on_without_a_late_larger_one_unless_its_size_is_a_claim(int overSelection, bool isUntrusted)
    {
        var large = Add("large", step => TimeSpan.FromMilliseconds(step % 5 == 4 ? 3000 : 60));
        var path = isUntrusted ? ModelSource.OnMachine("sam").ModelPath : "/large";
        _pool.Peers = [new(large.Inner.Card with { Parameters = 10, ModelPath = path }, large)];
        Add("small", Always(10));
        Add("tiny", Always(10));
        Run(new() { K = 3 - overSelection, OverSelection = overSelection, NegligibleWeight = 1, Speculation = 0 });
        Assert.Equal(isUntrusted, DropsOf("large").Contains("late"));
    }
}
