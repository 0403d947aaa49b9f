using Mesh.Contracts.Labels;
using Mesh.Serving.Requests;

namespace Mesh.Features;

/// <summary>Hears what people thought of an answer.</summary>
public interface IRatingListener
{
    /// <param name="completion">The answer's id.</param>
    void OnRating(string completion, bool up);
}

/// <summary>The ratings, each as one line of JSON.</summary>
public interface IRatingLines
{
    /// <summary>The field of a line that has the second part of its user's id.</summary>
    const string KeyFingerprint = "key_fingerprint";

    /// <summary>The field of a line whose answer had to stay on own machines.</summary>
    const string OwnMachines = "own_machines";

    /// <summary>The newest first.</summary>
    Task<List<string>> ReadNewestAsync(int count, int maxBytes, CancellationToken cancellationToken);
}

/// <summary>Bars values from later requests.</summary>
public interface IValueQuarantine
{
    /// <summary>From now on no request may use a value without an override.</summary>
    /// <param name="value">Its hash, wherever it stands; or the id of a completion, whose answers it is about.</param>
    /// <param name="reason">For people; what is longer than 2000 characters is cut.</param>
    /// <returns>False: no such completion is remembered.</returns>
    bool Quarantine(string value, string reason);
}

/// <summary>Tells what is known of the origin of texts.</summary>
public interface IKnownLabels
{
    /// <summary>The worst label of a question and its answer; trusted if nothing is known of them.</summary>
    Label OfExchange(string question, string answer);

    /// <summary>Whether the answer with this id is external or quarantined.</summary>
    bool IsTainted(string completion);

    /// <summary>Remembers more texts of an external answer, for a client that sends them back without the results of its tools.</summary>
    /// <param name="asked">The values of its request.</param>
    Task AddExternalAsync(string completion, IReadOnlyList<RequestPart> asked, IEnumerable<string> texts, CancellationToken cancellationToken);

    /// <summary>Fetches what other routers have told, if the request has an answer that this router has not heard of.</summary>
    /// <returns>False: it has such an answer, and the database is down.</returns>
    ValueTask<bool> CatchUpAsync(IReadOnlyList<RequestPart> parts, CancellationToken cancellationToken);

    /// <summary>The same for the answer with this id.</summary>
    ValueTask<bool> CatchUpAsync(string completion, CancellationToken cancellationToken);
}
