using Mesh.Accounts.Usage.Storage;
using Mesh.Platform.Keys;
using Mesh.Pools;
using Mesh.Pools.Experts;

namespace Mesh.Accounts.Usage;

/// <summary>One request in the <see cref="UsageTracker"/>, whose lock guards what can be set.</summary>
/// <param name="limit">The tokens that its key may use in a day. Null: any number.</param>
/// <param name="read">Says which model the request has used so far, and how much. It is called from any thread.</param>
public sealed class Charge(string user, string key, long? limit, Func<(string Model, Counts Counts)> read)
{
    public string User => user;

    public string Key => key;

    public long? Limit => limit;

    /// <summary>The day on which its work began.</summary>
    public int? Day { get; set; }

    /// <summary>The most tokens that it may use in all.</summary>
    public long Size { get; set; }

    /// <summary>It has its reservation, but must still be admitted with its prompt.</summary>
    public bool IsEarly { get; set; }

    /// <summary>It has its whole reservation.</summary>
    public bool IsAdmitted { get; set; }

    public Counts Counted { get; set; }

    public long Reserved => Math.Max(0, Size - Counted.Tokens);

    public static Charge Of(MeshIdentity identity, Func<(string, Counts)> read) =>
        new(identity.Caller.Id, identity.Key?.Name ?? "", identity.Key?.Limits.TokensPerDay, read);

    /// <summary>The name that lists show. All aliases and replicas of a model have one counter.</summary>
    public static string NameOf(string model, ExpertDirectory experts) => experts.Named(model) is not { } target ? model
        : target.Expert is { } expert ? experts.NameOf(experts.ExpertOf(expert.Id)) : target.Ensemble?.Name ?? ModelDirectory.Mixture;

    public (string Model, Counts Counts) Read() => read();
}
