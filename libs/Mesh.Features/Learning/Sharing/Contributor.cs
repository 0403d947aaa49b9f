using Mesh.Features.Learning.Settings;
using Mesh.Features.Learning.Storage;
using Mesh.Features.Learning.Teaching;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Pooling;
using Mesh.Learning;
using Mesh.Learning.Pooling;
using Mesh.Pools;
using Microsoft.Extensions.Options;

namespace Mesh.Features.Learning.Sharing;

/// <summary>This member's part in a round: the sums of the default pool's lessons that count. The node has checked before that governance asks, and in phase 3.</summary>
public sealed class Contributor(TrainingSet examples, Regressions regressions, ModelDirectory models, IOptions<LearningOptions> learning, IOptions<SharingOptions> sharing)
    : IContributor
{
    public Pool? Contribute(LearningSettings? settings)
    {
        // Where learning is off, feedback changes nothing, also for others.
        if (!sharing.Value.Enabled || (settings?.Method ?? learning.Value.Method) == LearningMethod.Off)
            return null;
        if (!examples.IsLoaded)
            throw new NodeRefusedException(StatusCodes.Status503ServiceUnavailable, "not_loaded", "This router has not read its feedback yet.");
        var lessons = regressions.LessonsOf(new(models.Default.Family, IsDefault: true));
        return Pool.Empty.With(learning.Value.Member, Contribution.Of(Regressions.Counted(lessons, settings), sharing.Value.Noise));
    }
}
