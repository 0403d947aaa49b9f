using Mesh.Contracts.Experts;
using Mesh.Pools.Queueing;

namespace Mesh.Pools;

/// <summary>Bounds the requests that wait for each model, so that neither one model's clients nor one caller can shut out others. Safe for concurrent use.</summary>
internal sealed class WaitingRoom
{
    private readonly Lock _gate = new();
    private readonly Dictionary<ExpertId, List<Place>> _places = [];

    /// <param name="most">So many may wait for this model.</param>
    /// <returns>Null: it is full, and nobody has to give way to this requester.</returns>
    public Place? TryEnter(ExpertId model, Requester requester, int most)
    {
        lock (_gate)
        {
            if (!_places.TryGetValue(model, out var places))
                _places[model] = places = [];
            if (places.Count >= most)
            {
                if (Crowding.WhoGivesWay(places.CountBy(one => one.Requester).Select(one => (one.Key, one.Value)), requester) is not { } other)
                    return null;
                var newest = places.FindLast(one => one.Requester == other)!;
                places.Remove(newest);
                newest.SetResult();
            }
            places.Add(new(this, model, requester));
            return places[^1];
        }
    }

    private void Leave(ExpertId model, Place place)
    {
        lock (_gate)
            if (_places.TryGetValue(model, out var places) && places.Remove(place) && places.Count == 0)
                _places.Remove(model);
    }

    /// <summary>Completes when another requester has taken it.</summary>
    public sealed class Place(WaitingRoom room, ExpertId model, Requester requester)
        : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), IDisposable
    {
        public Requester Requester => requester;

        public async Task WaitAsync() => await Task;

        public void Dispose() => room.Leave(model, this);
    }
}
