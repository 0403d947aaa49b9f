namespace Mesh.Governance.Configurations;

/// <summary>The numbers of the ledger's formats, as a fleet's entry has them. Each format includes the earlier ones.</summary>
public static class DataFormat
{
    /// <summary>A configuration may have the section <c>fleets</c>, and the ledger reports of fleets.</summary>
    public const int Fleets = 24;

    /// <summary>What a new fleet's entry gets.</summary>
    public const int Current = Fleets;
}
