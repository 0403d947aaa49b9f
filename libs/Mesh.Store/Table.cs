namespace Mesh.Store;

/// <summary>What a table declares. Export, deletion, joins, expiry, backups and the move to PostgreSQL follow from it.</summary>
/// <param name="Key">The columns of its primary key, with commas.</param>
public sealed record Table(string Name, string Key, Owner Owner, Expiry Expiry, InBackup Backup)
{
    /// <summary>People's words or images. Deleting a row also empties SQLite's log.</summary>
    public bool HasText { get; init; }

    /// <summary>Where two rows with one key meet, these columns are added up. Without any, the row that was there stays.</summary>
    public string[] Sums { get; init; } = [];

    /// <summary>The database gives the key, so a copy gets new ones in the same order.</summary>
    public bool IsNumbered { get; init; }

    /// <summary>Routers keep its rows in RAM. See <see cref="TableCache{T}"/>.</summary>
    public bool IsCached { get; init; }

    /// <summary>Its rows mean something only in this database, so a move to another leaves them.</summary>
    public bool StaysBehind { get; init; }

    public FormattableString SqlName => Sql.Raw(Name);
}

/// <param name="Column">Has the user's id.</param>
/// <param name="Kind">The list of an export that has these rows. Null: they only serve the rows of another table, or a running request.</param>
public sealed record Owner(string? Column, string? Kind = null)
{
    public static readonly Owner Nobody = new(Column: null);

    /// <summary>A foreign key deletes the rows with their parent.</summary>
    public static readonly Owner OfParent = new(Column: null) { IsInherited = true };

    public bool IsInherited { get; private init; }

    /// <summary>
    /// What an export has of a row: one column of JSON, or several columns as an object. Rows where one is NULL are left out.
    /// Null: all columns, unless the kind's <see cref="IUserData"/> writes the list.
    /// </summary>
    public string? Export { get; init; }

    /// <summary>False: a join leaves the rows to the kind's <see cref="IUserData"/>, or where they are.</summary>
    public bool Moves { get; init; } = true;

    public static Owner User(string? kind = null) => new("owner", kind);
}

/// <param name="Column">Has a time. A row goes when that is older than <paramref name="Age"/>.</param>
public sealed record Expiry(string? Column, TimeSpan Age = default)
{
    /// <summary>Rows stay until they are deleted.</summary>
    public static readonly Expiry Never = new(Column: null);

    /// <summary>The table's writer deletes the oldest rows, by limits of its own.</summary>
    public static readonly Expiry ByWriter = new(Column: null) { IsBounded = true };

    public static readonly Expiry At = new("expires");

    public bool IsBounded { get; private init; }
}

/// <param name="Where">The condition for the rows that a backup takes.</param>
public sealed record InBackup(string Where)
{
    public static readonly InBackup Yes = new("TRUE"), No = new("FALSE");
}
