using Governance.Workflows.Nodes;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Client;
using Mesh.Governance.Http.Pooling;
using Mesh.Learning.Pooling;
using Mesh.Learning.Regression;

namespace Governance.Workflows.Pooling;

/// <summary>Asks all routers for their members' sums at once. A member counts once, however many routers it has.</summary>
internal sealed class Collector(MeshNodes nodes, IMeshNode node, IHttpClientFactory clients, TimeProvider time)
{
    /// <summary>A router adds up all its lessons, which takes longer than other calls of a node.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    public async Task<(Pool Pool, IReadOnlyList<Absence> LeftOut)> CollectAsync(string round, MeshConfiguration configuration, CancellationToken cancellationToken)
    {
        var members = configuration.Routers.GroupBy(n => n.SpeaksFor);
        var answers = await Task.WhenAll(members.Select(async routers =>
        {
            if (configuration.Routing.Learning?.HasExpelled(routers.Key) == true)
                return new Answer(routers.Key, null, "expelled");
            var all = await Task.WhenAll(routers.Select(router => AskAsync((router.Name, router.SpeaksFor), round, configuration, cancellationToken)));
            return all.FirstOrDefault(answer => answer.Sums is not null, all[0]);
        }));
        var (pool, leftOut) = (Pool.Empty, answers.Where(a => a.Sums is null).Select(a => new Absence(a.Member, a.Why)).ToList());
        // The smallest first, so that no member crowds the others out.
        foreach (var answer in answers.Where(a => a.Sums is not null).OrderBy(a => a.Sums!.Experts.Count))
            if (pool.With(answer.Member, answer.Sums!) is var larger && PoolFormat.Write(larger).Length <= PoolFormat.MostBytes)
                pool = larger;
            else
                leftOut.Add(new(answer.Member, "the round is full"));
        return (pool, leftOut);
    }

    /// <summary>The reasons go into the ledger, so they are governance's own words and never a router's.</summary>
    private async Task<Answer> AskAsync((string Name, string SpeaksFor) router, string round, MeshConfiguration configuration, CancellationToken cancellationToken)
    {
        if (nodes.UrlOf(router.Name) is not { } url)
            return new(router.SpeaksFor, null, "its router has no address");
        try
        {
            var request = node.Sign(SignedAct.TextOf(new ContributionRequest(configuration.Mesh, node.Name, router.Name, round, time.GetUtcNow().ToUnixTimeSeconds())))!;
            var answer = await new NodeClient(clients.CreateClient(MeshNodes.Client), Patience, time).ContributionAsync(url, request.ToString(), cancellationToken);
            var sums = answer.Verify(router.Name, router.SpeaksFor, round, configuration);
            return sums.Experts.IsEmpty ? new(router.SpeaksFor, null, "too little feedback") : new(router.SpeaksFor, sums, "");
        }
        catch (Exception fault) when (fault is InvalidDataException or NodeRefusedException or HttpRequestException or TimeoutException or IOException)
        {
            return new(router.SpeaksFor, null, fault switch
            {
                InvalidDataException => fault.Message,
                NodeRefusedException { Code: SignedContribution.NotSharing } => "it shares nothing",
                NodeRefusedException { Code: SignedContribution.NotInPhase } => "its router is not in phase 3",
                NodeRefusedException { Code: ActCode.Halted } => "its router is halted",
                NodeRefusedException refused => $"its router refused with status {refused.Status}",
                _ => "its router did not answer",
            });
        }
    }

    /// <param name="Why">Why it has no sums.</param>
    private sealed record Answer(string Member, Sums? Sums, string Why);
}
