using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Hub;
using Mesh.Hub.Names;
using Mesh.Pools.Experts;
using Mesh.Pools.Replicas;
using Router.Api.Http;
using Router.Api.Http.Security;
using Router.Api.Http.Sending;

namespace Router.Api.Protocols.Ollama;

/// <param name="Note">For people.</param>
/// <param name="IsRestarted">The expert is reading its new files.</param>
internal sealed record UpdateOutcome(string? Note = null, bool IsRestarted = false, bool IsFailure = false);

/// <summary>
/// The pull of a model that is there already. Clients pull to be sure of a model, so this fails only if a newer version does.
/// Without a hub or without the right to update, the model stays and the note says why.
/// </summary>
internal sealed class ModelUpdates(ExpertDirectory experts, DownloadOrders orders, IUpdateCheck checks, TimeProvider time)
{
    public const string Current = "It is up to date.";

    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(1);

    /// <param name="acceptsLoss">See <see cref="IUpdateCheck.CheckAsync"/>.</param>
    public async Task<UpdateOutcome> UpdateAsync(HttpContext context, ExpertId id, bool acceptsLoss, Func<Download, Task> report)
    {
        var (token, told, toldAt) = (context.RequestAborted, new Download(0, 0), time.GetTimestamp());
        id = experts.ExpertOf(id);
        if (orders.Replicas.Where(row => row.Expert == id).ToArray() is not [var first, ..] replicas)
            return new();
        if (!Authentication.IsAdmin(context))
            return new("Did not check for updates, which needs an admin's key.");
        var sharing = orders.Replicas.Where(row => MayShareFile(row, first)).ToArray();
        var voted = Array.Find(sharing, row => experts.Now.Wanted.Admitted.Any(spec => spec.Id == row.Expert));
        var (outdated, warning) = (new HashSet<ExpertId>(), default(string));
        (string Version, string Summary)? tried = null;
        foreach (var replica in replicas)
        {
            var check = await orders.RunAsync(replica, DownloadAction.Check, token, TellAsync);
            warning ??= check.Failure is null ? check.Warning : $"Could not check for updates. {check.Failure}";
            if (check.Newer is null)
                continue;
            // The proposal names the commit, so the vote is on these bytes.
            var proposal = $"mesh propose admit-expert {voted?.Expert ?? id} --model {Quoted(check.Newer)}";
            if (voted is not null || ChangeGuard.RegistersByVote(context))
                return new($"The hub has a newer version, but the update takes a vote. To propose it: {proposal}");
            await ChangeGuard.CheckRegistrationAsync(context, proposal);
            if (tried is null && await TryAsync(replica, check.Newer) is { } refusal)
                return Failed(refusal);
            if (FailureOf(await orders.RunAsync(replica, DownloadAction.Update, token, TellAsync, tried!.Value.Version)) is { } failure)
                return Failed(failure);
            outdated.Add(id);
        }
        if (outdated.Count > 0 || (voted is null && ChangeGuard.MayRegister(context)))
            await SwitchAsync(sharing, replicas, outdated);
        return outdated.Contains(id) ? new(warning ?? $"It was updated. {tried?.Summary}".TrimEnd(), IsRestarted: true) : new(warning ?? Current);

        UpdateOutcome Failed(string failure) => new(experts.Find(id) is null ? failure : $"{failure} The old version stays.", IsFailure: true);

        // Null, or why the version may not take over.
        async Task<string?> TryAsync(Replica replica, string version)
        {
            if (FailureOf(await orders.RunAsync(replica, DownloadAction.Stage, token, TellAsync, version)) is { } failure)
                return failure;
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(token);
            var checking = checks.CheckAsync(id, version, acceptsLoss, stop.Token);
            try
            {
                while (await Task.WhenAny(checking, Task.Delay(ReportInterval, time, CancellationToken.None)) != checking)
                    await TellAsync(null);
            }
            finally
            {
                await stop.CancelAsync();
                await ((Task)checking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            var (verdict, summary) = await checking;
            if (verdict == UpdateVerdict.Broken)
                await orders.RunAsync(replica, DownloadAction.Discard, CancellationToken.None);
            tried = (version, summary);
            return verdict == UpdateVerdict.Accepted ? null : summary;
        }

        async Task TellAsync(Download? now)
        {
            if (experts.Find(id) is null)
                throw new HttpException(StatusCodes.Status502BadGateway, $"failed to pull '{id}': Its expert was removed.", "pull_failed");
            if ((now ?? told) == told && time.GetElapsedTime(toldAt) < KeepAlive.Interval)
                return;
            (told, toldAt) = (now ?? told, time.GetTimestamp());
            await report(told);
        }
    }

    private static string? FailureOf(DownloadReport report) => report.Failure ?? (report.Newer is null ? report.Warning : null);

    /// <summary>Restarts the experts whose files have changed, whoever downloaded them. A client that leaves does not stop this.</summary>
    private async Task SwitchAsync(Replica[] sharing, Replica[] replicas, HashSet<ExpertId> outdated)
    {
        foreach (var row in sharing.Where(row => !outdated.Contains(row.Expert)))
            if ((await orders.RunAsync(row, DownloadAction.Compare, CancellationToken.None)).IsStale)
                outdated.Add(row.Expert);
        await experts.RereadAsync(outdated, CancellationToken.None);
        foreach (var replica in replicas)
            await orders.RunAsync(replica, DownloadAction.Prune, CancellationToken.None);
    }

    private static bool MayShareFile(Replica row, Replica updated)
    {
        try
        {
            var name = HubName.Parse(updated.Spec.ModelPath);
            return name.MayMeanSameFile(HubName.Parse(row.Spec.ModelPath));
        }
        catch (HubException)
        {
            return false; // a catalogue has given one of them an invalid name
        }
    }

    /// <summary>The publisher chooses the file's name, and people paste this into a shell.</summary>
    private static string Quoted(string name) =>
        name.All(c => char.IsAsciiLetterOrDigit(c) || "_.@:/+-".Contains(c)) ? name : $"'{name.Replace("'", @"'\''")}'";
}
