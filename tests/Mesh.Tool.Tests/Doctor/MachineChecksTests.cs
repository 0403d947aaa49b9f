using Mesh.Doctor;
using Mesh.Platform.Processes;

namespace Mesh.Tool.Tests.Doctor;

public sealed class MachineChecksTests
{
    [Theory, InlineData(null, "lacks"), InlineData("14.9", "has 14.9"), InlineData("14.39", "14.40 or newer")]
    public void A_missing_or_old_visual_cpp_redistributable_is_an_error_with_its_cure(string? version, string words)
    {
        var finding = MachineChecks.Llama(VisualCpp.FaultOf(version is null ? null : new(version)));
        Assert.Equal(Severity.Error, finding.Severity);
        Assert.Contains(words, finding.Message);
        Assert.Contains("winget install", finding.Remedy);
    }

    [Theory, InlineData("14.40"), InlineData("14.51"), InlineData("0.0")]
    public void A_new_redistributable_or_one_without_a_version_passes(string version) => Assert.Null(VisualCpp.FaultOf(new(version)));

    [Fact]
    public void Smart_app_control_is_named_only_where_it_is_on()
    {
        Assert.Contains("Windows Security", Assert.Single(MachineChecks.AppControl(isOn: true)).Remedy);
        Assert.Empty(MachineChecks.AppControl(isOn: false));
    }
}
