using Mesh.Governance.Configurations;
using Mesh.Governance.Http.Hosting;
using Mesh.Governance.Members;
using Mesh.Ledger.Signing;

namespace Mesh.Hosting.Keys;

/// <summary>The person who has the keys that a development mesh created. They sign as those members, and never as one added later.</summary>
public sealed class Owner
{
    private static readonly string[] Created = [DevelopmentAdmin.Name, "ben", "cleo", "agent"];
    private readonly string _folder;

    private Owner(string folder, MeshConfiguration mesh)
    {
        (_folder, Configuration) = (folder, mesh);
        Members = [.. Created.Select(mesh.Find).OfType<Member>().Where(HasKeyOf)];
    }

    public MeshConfiguration Configuration { get; }

    /// <summary>Those whose current key is here.</summary>
    public IReadOnlyList<Member> Members { get; }

    /// <summary>Whether a folder has the key files of some development mesh.</summary>
    public static bool MayBeIn(string folder) => Created.All(name => File.Exists(PathOf(folder, name)));

    /// <returns>Null: it is no development mesh, or the keys are another mesh's.</returns>
    public static Owner? Of(string folder, MeshConfiguration? mesh) =>
        mesh is { Mesh: DevelopmentAdmin.MeshName, Policy.GovernedRegistration: false } && MayBeIn(folder)
        && new Owner(folder, mesh) is var owner && owner.Is(DevelopmentAdmin.Name) ? owner : null;

    public bool Is(string name) => Members.Any(member => member.Name == name);

    /// <summary>By default the admin's. She proposes and halts, which leaves the two others to vote and resume.</summary>
    public SigningKey Key(string name = DevelopmentAdmin.Name) => Keyring.Read(PathOf(_folder, name));

    /// <summary>Two members who may end the halts of these members; fewer if there are no two.</summary>
    public SigningKey[] Resumers(IEnumerable<string> halters) =>
    [
        .. Members.Where(member => member.Has(Role.Approver) || member.Has(Role.Oncall) || member.Has(Role.Admin))
            .Select(member => member.Name).Except(halters).Take(2).Select(Key),
    ];

    private static string PathOf(string folder, string name) => Path.Combine(folder, $"{name}.key");

    private bool HasKeyOf(Member member)
    {
        using var key = Key(member.Name);
        return key.Verifier.Text == member.Key;
    }
}
