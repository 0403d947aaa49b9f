using Mesh.Contracts.Experts;
using Mesh.Governance.Checks;
using Mesh.Pools.Experts;

namespace Mesh.Features.Governance.Checks;

/// <summary>Loads a pulled update as a copy, and compares it with the version that serves.</summary>
public sealed class UpdateCheck(CheckRunner runner, ChangeCheck changes, TrialExperts trials, ExpertDirectory experts) : IUpdateCheck
{
    public async Task<(UpdateVerdict Verdict, string Summary)> CheckAsync(
        ExpertId expert, string version, bool acceptsLoss, CancellationToken cancellationToken)
    {
        if (changes.WhyNoCopy(expert) is { } reason)
            return (UpdateVerdict.Accepted, reason);
        // An old version that cannot run is not worth keeping.
        if (trials.RefusalOf(expert) is not null || experts.UntunedSpecOf(expert) is not { } spec)
            return (UpdateVerdict.Accepted, "");
        // The projector that the name means is the old version's, and no check has an image.
        var copy = TrialExperts.CopyOf(spec with { StagedVersion = version, ProjectorPath = ExpertSpec.NoProjector }, experts.SpecOf(expert)?.Tuning);
        var report = await runner.RunAsync(run => runner.CompareAsync(run, expert, copy), _ => { }, cancellationToken);
        return report.Status switch
        {
            CheckStatus.Broken => (UpdateVerdict.Broken, report.Summary),
            _ when report.HasPassed || acceptsLoss => (UpdateVerdict.Accepted, report.Summary),
            _ => (UpdateVerdict.Refused, $"{report.Summary} `mesh pull --accept-loss` takes it all the same."),
        };
    }
}
