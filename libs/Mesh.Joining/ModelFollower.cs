using System.Text.Json;
using Mesh.Joining.Dialling;
using Mesh.Joining.Fetching;
using Mesh.Joining.Local;
using Mesh.Tunnels;

namespace Mesh.Joining;

/// <summary>Has a machine follow the votes on where models run and, if it named no models, the home's pulls and removals.</summary>
/// <param name="fetch">See <see cref="ModelFetcher.FetchAsync"/>.</param>
internal sealed class ModelFollower(
    MachineModels models, Func<CancellationToken, Task<Offers>> ask, Func<CancellationToken, Task<string>> fetch, Action<string> say, TimeProvider time)
{
    private static readonly TimeSpan MinFailurePause = TimeSpan.FromSeconds(15), MaxFailurePause = TimeSpan.FromHours(1);

    /// <summary>Stands for the offers that the models match.</summary>
    private string? _followed;

    /// <summary>For a machine that has nothing yet.</summary>
    /// <inheritdoc cref="ModelFetcher.FetchAsync"/>
    public async Task<string> BeginAsync(CancellationToken cancellationToken) => await FetchAsync(await TryAskAsync(cancellationToken), cancellationToken);

    /// <param name="mayFetch">False while the home is away or halted.</param>
    public async Task RunAsync(Func<bool> mayFetch, CancellationToken cancellationToken)
    {
        for (var (pause, failurePause) = (TimeSpan.FromSeconds(1), MinFailurePause); ;)
        {
            await Task.Delay(pause, time, cancellationToken);
            pause = models.PollPause;
            // The same vote may come again.
            if (models.AreNamed && !mayFetch())
                _followed = null;
            if (!mayFetch() || await TryAskAsync(cancellationToken) is not { } offers)
                continue;
            try
            {
                // A router that is starting does not know yet what was removed.
                if (KeyOf(offers) != _followed && (offers.Listed is not null || models.All.Count == 0))
                    await FetchAsync(offers, cancellationToken);
                else
                    HearNames(offers);
                failurePause = MinFailurePause;
            }
            catch (JoinRefusedException refused) when (refused.WhyNoModel is { } why)
            {
                if (models.All.Count == 0)
                    say($"{why} {JoinedWorker.OnlyAsks}");
            }
            catch (JoinRefusedException refused)
            {
                say(refused.Message.Replace(OfferChoice.Advice, "Trying again later."));
                (pause, failurePause) = (failurePause, failurePause * 2 < MaxFailurePause ? failurePause * 2 : MaxFailurePause);
            }
        }
    }

    private async Task<string> FetchAsync(Offers? offers, CancellationToken cancellationToken)
    {
        _followed = offers is null ? null : KeyOf(offers);
        try
        {
            var fetched = await fetch(cancellationToken);
            if (offers is not null)
                HearNames(offers);
            return fetched;
        }
        catch (JoinRefusedException refused) when (refused.WhyNoModel is null)
        {
            _followed = null;
            throw;
        }
    }

    private void HearNames(Offers offers)
    {
        models.HearNames(model => model.Origin == ModelOrigin.Fetched ? offers.Experts.FirstOrDefault(one => one.Expert == model.Spec.Id)?.Naming : null);
        models.Hear(known => known with { Ensembles = offers.Ensembles });
    }

    /// <summary>Without their order, which changes with the load.</summary>
    private string KeyOf(Offers offers) => JsonSerializer.Serialize<object?[]>(
    [
        offers.Experts.Select(offer => $"{offer.Expert} {offer.Hub} {offer.Stamp}").Order(), offers.Listed, offers.Split.Count, offers.Undecided.Count,
        models.All.Where(model => model.Origin == ModelOrigin.Own).Select(model => model.Spec.Id),
        offers.Experts.Where(offer => offer.Naming?.Tuning?.Machines is not null)
            .Select(offer => $"{offer.Expert} {models.IsVotedHere(offer.Naming!.Tuning)} {models.Brings(offer.Expert)}").Order(),
    ]);

    private async Task<Offers?> TryAskAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await ask(cancellationToken);
        }
        catch (Exception fault) when (fault is HttpRequestException or JoinRefusedException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return null;   // the connection reports that
        }
    }
}
