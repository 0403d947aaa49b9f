using Mesh.Contracts.Records;
using Mesh.Ensemble.Experts;

namespace Mesh.Features.Requests.Measuring;

/// <summary>Puts into a record the machines that its request missed.</summary>
public static class Absences
{
    private const int MaxCount = 16;

    /// <param name="record">Has its times.</param>
    /// <param name="choices">They run at the same time, so the longest wait counts.</param>
    /// <param name="others">Replicas that are away and had no part in a choice, with the time for which each was silent.</param>
    public static RequestRecord WithAbsences(
        this RequestRecord record, IEnumerable<List<Gap>> choices, IEnumerable<(Absence Absence, TimeSpan Silent)> others, ReplicaNotes replicas)
    {
        var hasFailed = record is { Error: not null, CompletionTokens: 0 };
        var all = choices.SelectMany(gaps => gaps.GroupBy(gap => replicas.PlaceOf(gap.Peer), Of)).Concat(others.Select(other => other.Absence with
        {
            LoadSeconds = hasFailed ? record.LoadSeconds : 0,
            ReadSeconds = hasFailed && !choices.Any() ? record.ReadSeconds : other.Silent.TotalSeconds,
        }));
        // Machines may be waited for at the same time, and a moment belongs to only one of them.
        var (load, read, write) = (record.LoadSeconds, record.ReadSeconds, record.WriteSeconds);
        Absence[] absences =
        [
            .. all.OrderByDescending(one => (one.TakenOverBy is not null, one.Seconds)).DistinctBy(one => one.Machine).Take(MaxCount).Select(one => one with
            {
                LoadSeconds = Take(one.LoadSeconds, ref load),
                ReadSeconds = Take(one.ReadSeconds, ref read),
                WriteSeconds = Take(one.WriteSeconds, ref write),
            }),
        ];
        return absences is [] ? record : record with { Absences = absences };

        Absence Of((string Machine, string? HostName) place, IEnumerable<Gap> gaps) => new(place.Machine)
        {
            HostName = place.HostName,
            Planned = gaps.All(gap => gap.IsPlanned || replicas.IsResting(gap.Peer.Replica.Name)),
            TakenOverBy = gaps.Select(gap => gap.Successor).OfType<ExpertPeer>().Select(replicas.PlaceOf)
                .Select(next => next.HostName == place.HostName ? next.Machine : next.HostName ?? next.Machine).FirstOrDefault(),
            AfterTokens = gaps.First().Tokens,
            ReadSeconds = gaps.Where(gap => gap.Tokens == 0).Sum(gap => gap.Waited.TotalSeconds),
            WriteSeconds = gaps.Where(gap => gap.Tokens > 0).Sum(gap => gap.Waited.TotalSeconds),
        };
    }

    /// <summary>Makes a local router's record that of the whole request, from the moment at which the door sent it to the home.</summary>
    /// <param name="before">The time from then until this router got it.</param>
    /// <param name="tokens">Those that the client has from the home.</param>
    public static RequestRecord After(this RequestRecord record, HomeAttempt home, TimeSpan before, int tokens, string machine)
    {
        var (read, silent) = (tokens > 0 ? home.FirstEvent : before, Math.Round((before - home.LastEvent).TotalSeconds, 6));
        var absence = new Absence("")
        {
            TakenOverBy = record.Error is null ? machine : null,
            AfterTokens = tokens,
            ReadSeconds = tokens > 0 ? 0 : silent,
            WriteSeconds = tokens > 0 ? silent : 0,
        };
        return record with
        {
            At = record.At - before,
            ReadSeconds = Math.Round(record.ReadSeconds + read.TotalSeconds, 6),
            WriteSeconds = Math.Round(record.WriteSeconds + (before - read).TotalSeconds, 6),
            Absences = [absence, .. record.Absences ?? []],
        };
    }

    private static double Take(double wanted, ref double left)
    {
        var taken = Math.Min(Math.Round(wanted, 6), left);
        left -= taken;
        return taken;
    }
}
