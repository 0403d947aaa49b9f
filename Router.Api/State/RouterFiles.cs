namespace Router.Api.State;

/// <summary>Paths in the data folder that the <c>mesh</c> command must know too.</summary>
public static class RouterFiles
{
    /// <summary>A lone router's SQLite file of usage. It is under <c>nodes</c>, so that earlier releases can restore a backup that has it.</summary>
    public const string Usage = "nodes/usage.db";
}
