using System.Text.Json;
using Mesh.Contracts.Timing;
using Mesh.Governance.Http.Halts;
using Mesh.Governance.Http.Nodes;
using Mesh.Ledger.Signing;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.Extensions.Hosting;

namespace Mesh.Governance.Http.Chorus;

/// <summary><c>POST /chorus/follow</c>: a long poll in which a witness tells a fleet's replica what governance tells the nodes. Nobody can dial a replica.</summary>
internal sealed class FollowEndpoint(GovernedNode node, TimeProvider clock, IHostApplicationLifetime life, IReplicaOffice? office = null)
{
    private const int MaxPolls = 2048, MaxReceipts = 4;

    /// <summary>Whoever finds an old request cannot ask with it.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(5);

    private int _polls;

    public async Task<JsonHttpResult<SignedNews>> AnswerAsync(HttpRequest request)
    {
        var (note, report) = Parse(await Bodies.ReadTextAsync(request, Bodies.MostNoteBytes, clock));
        if (node.Configuration is not { } configuration || !node.IsWitness)
            throw new NodeRefusedException(StatusCodes.Status503ServiceUnavailable, "no_witness", "This node is not a witness, or has no genesis yet.");
        if (report.Mesh != configuration.Mesh || Math.Abs((double)report.Created - clock.GetUtcNow().ToUnixTimeMilliseconds()) > MaxAge.TotalMilliseconds)
            throw Bodies.Invalid($"The request is for another mesh, or its time is more than {MaxAge.TotalSeconds} s off.");
        var news = new FleetNews(configuration.Version, Listed: false);
        if (configuration.Fleets?.FirstOrDefault(listed => listed.Verifiers.Any(note.IsSignedBy)) is { } fleet)
        {
            office?.Record(fleet, report);
            news = await WaitAsync(report, request.HttpContext.RequestAborted);
        }
        var bytes = JsonSerializer.SerializeToUtf8Bytes(news, FleetJson.Default.FleetNews);
        return TypedResults.Json(new(bytes, node.Sign(SignedNews.TextOf(note.Text, bytes))!.ToString()), FleetJson.Default.SignedNews);
    }

    private static (SignedNote Note, ReplicaReport Report) Parse(string text)
    {
        try
        {
            var note = SignedNote.Parse(text);
            return (note, ReplicaReport.Parse(note.Text));
        }
        catch (FormatException fault)
        {
            throw Bodies.Invalid(fault.Message);
        }
    }

    private async Task<FleetNews> WaitAsync(ReplicaReport report, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(FleetNews.MaxWait, clock, cancellationToken, life.ApplicationStopping);
        var polls = Interlocked.Increment(ref _polls);
        try
        {
            if (polls > MaxPolls)
                throw new NodeRefusedException(StatusCodes.Status429TooManyRequests, "too_many_replicas", $"This witness serves at most {MaxPolls} replicas.");
            while (true)
            {
                // A refusal makes the replica pause. After an answer it would ask again at once.
                if (life.ApplicationStopping.IsCancellationRequested)
                    throw new NodeRefusedException(StatusCodes.Status503ServiceUnavailable, "stopping", "This witness is stopping.");
                var (revision, (head, nextHead)) = (node.Revision, node.WatchHead());
                var (version, chain, orders, headNote) = (node.Configuration!.Version, node.Chain, node.Orders, head?.ToString());
                var ordersTag = TagOf(orders);
                // With the replica's own progress in the tag, one that is catching up does not wait, and one that is stuck does not spin.
                var tag = FleetNews.HashOf($"{version}/{chain?.Version}/{ordersTag}/{headNote}/{report.Configuration}/{report.Entries}");
                var hasOrders = ordersTag == report.SeenOrders;
                if (tag != report.Seen || !hasOrders || deadline.Token.IsCancellationRequested)
                    return new(version, Listed: true)
                    {
                        // A halt does not wait for the store. Without a tag, the next question gets its entries at once.
                        Tag = hasOrders ? tag : null,
                        OrdersTag = ordersTag,
                        Orders = hasOrders ? null : orders,
                        Receipts = chain?.After(report.Configuration).Take(MaxReceipts).ToArray(),
                        Head = headNote,
                        Page = office is not null && hasOrders && report.Entries is >= 0 and { } read && read < head?.Checkpoint.Size
                            ? await office.PageAsync(read, head, cancellationToken) : null,
                    };
                await Task.WhenAny(nextHead, node.WaitForChangeAsync(revision, deadline.Token));
            }
        }
        finally
        {
            Interlocked.Decrement(ref _polls);
            await deadline.CancelAsync();
        }
    }

    private static string TagOf(WitnessOrders orders) =>
        FleetNews.HashOf($"{string.Concat(orders.Acts.Halts)}/{(orders.Acts.Resumes is [.., var last] ? last : "")}/{orders.Ended.Newest.Count}");
}
