namespace Mesh.Governance.Configurations;

/// <summary>The numbers by which a node says what it can read. Each format includes the earlier ones.</summary>
public static class DataFormat
{
    /// <summary>Of a release from before nodes reported formats.</summary>
    public const int Unreported = 0;

    /// <summary>A configuration may have the sections <c>voted</c> and <c>extensions</c>.</summary>
    public const int TypedFields = 22;

    /// <summary>A configuration may have the section <c>fleets</c>, and the ledger reports of fleets.</summary>
    public const int Fleets = 24;

    /// <summary>The highest that this release reads.</summary>
    public const int Current = Fleets;

    /// <summary>A machine tells gateways its format in this header, because a released home refuses new fields in signed acts.</summary>
    public const string Header = "x-mesh-format";
}
