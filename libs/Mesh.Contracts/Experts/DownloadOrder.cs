namespace Mesh.Contracts.Experts;

/// <summary>What a worker does with the downloaded files of a model.</summary>
public enum DownloadAction
{
    /// <summary>Only reports <see cref="DownloadReport.IsStale"/>. The hub is not asked.</summary>
    Compare,

    /// <summary>Asks the hub for a newer version.</summary>
    Check,

    /// <summary>Downloads a newer version, and makes the model's name mean it.</summary>
    Update,

    /// <summary>Deletes the versions that updates have replaced.</summary>
    Prune,

    /// <summary>Stops and deletes unfinished downloads.</summary>
    Discard,

    /// <summary>As <see cref="Discard"/>, and deletes the whole model too.</summary>
    Delete,

    /// <summary>Ends the order with the same id.</summary>
    Cancel,

    /// <summary>Downloads a newer version beside the old one, for <see cref="ExpertSpec.StagedVersion"/>. Then comes an update or a discard.</summary>
    Stage,
}

/// <summary>See <see cref="IRunner.DownloadAsync"/>.</summary>
/// <param name="Spec">Its model is a name of the hub.</param>
/// <param name="Used">The names and paths of all models that experts use. Their files are not deleted.</param>
public sealed record DownloadOrder(Guid Id, DownloadAction Action, ExpertSpec Spec, IReadOnlyList<string> Used)
{
    /// <summary>An update takes only this <see cref="DownloadReport.Newer"/>, which was checked. Null: any.</summary>
    public string? Version { get; init; }
}

/// <summary>How far a <see cref="DownloadOrder"/> is.</summary>
public sealed record DownloadReport
{
    public bool IsDone { get; init; }

    public Download? Progress { get; init; }

    /// <summary>The <c>hf:</c> name, with its commit, of the newer version that was found or downloaded.</summary>
    public string? Newer { get; init; }

    /// <summary>The replica has read other files than its model's name means now.</summary>
    public bool IsStale { get; init; }

    /// <summary>Null: there was nothing to delete.</summary>
    public long? FreedBytes { get; init; }

    /// <summary>For people: why the hub was not asked, or why a projector is missing.</summary>
    public string? Warning { get; init; }

    /// <summary>For people: why the order has failed.</summary>
    public string? Failure { get; init; }
}
