namespace Mesh.Governance.Http;

/// <summary>
/// The router's word that a forwarded request is an admin's. A rule for one of the router's paths would not be enough:
/// a sidecar may tidy another spelling into that path.
/// </summary>
public static class AdminMark
{
    public const string Header = "x-mesh-admin";
}
