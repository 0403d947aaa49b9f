using System.CommandLine;
using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Mesh.Hosting.Keys;
using Mesh.Ledger.Signing;
using Mesh.Tool.Client;
using Mesh.Tool.Parsing;

namespace Mesh.Tool.Keys;

/// <summary>Who acts, and the key that signs. A private key is read from its file and goes nowhere else.</summary>
internal sealed class MemberKeys
{
    private const string Extension = ".key";
    private readonly MeshOptions _mesh;
    private readonly Option<string[]> _as = new("--as")
    {
        Description = "Member who signs, with NAME.key in MESH_KEYS, else in governance/members of the data folder. "
            + "Default: the only key there, or in a development mesh whoever is needed.",
        HelpName = "member",
    };
    private readonly Option<string[]> _key = new("--key-file") { Description = "Private key file to sign with.", HelpName = "file" };

    /// <param name="hasKeyAlias">False where <c>--key</c> is the key of somebody else.</param>
    public MemberKeys(Command command, MeshOptions mesh, bool hasKeyAlias = true)
    {
        _mesh = mesh;
        if (hasKeyAlias)
            _key.Aliases.Add("--key");
        command.Options.Add(_as);
        command.Options.Add(_key);
        WrongArguments.RefuseSecrets(command);   // what a member signs is for everybody to read
    }

    /// <summary>Whether anybody is named: where nobody has to sign, nobody does unasked.</summary>
    public bool IsNamed(ParseResult arguments) => arguments.GetValue(_as) is { Length: > 0 } || arguments.GetValue(_key) is { Length: > 0 };

    /// <summary>Whether nobody is named, and the keys of some development mesh are here.</summary>
    public bool MayBeOwner(ParseResult arguments) => !IsNamed(arguments) && Owner.MayBeIn(_mesh.Keys(arguments));

    /// <returns>Null: somebody is named, or the keys here are not those of this development mesh.</returns>
    public Owner? OwnerOf(ParseResult arguments, MeshConfiguration? mesh) => IsNamed(arguments) ? null : Owner.Of(_mesh.Keys(arguments), mesh);

    /// <summary>As <see cref="OwnerOf"/>, for the mesh that the command talks to.</summary>
    public async Task<Owner?> OwnerAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        if (!MayBeOwner(arguments))
            return null;
        using var client = _mesh.Open(arguments);
        return OwnerOf(arguments, await client.ConfigurationAsync(cancellationToken));
    }

    /// <summary>The one member who acts.</summary>
    public SigningKey Load(ParseResult arguments) => LoadAll(arguments) is [var key] ? key : throw ToolException.Usage("This command takes exactly one member's key.");

    /// <summary>As <see cref="Load"/>; where nobody is named, the only key here of a member with the first of these roles, else with the next.</summary>
    public SigningKey LoadWith(ParseResult arguments, MeshConfiguration configuration, params Role[] roles)
    {
        if (arguments.GetValue(_as) is { Length: > 0 } || arguments.GetValue(_key) is { Length: > 0 })
            return Load(arguments);
        return roles.Select(role => configuration.Members.Where(m => m.Has(role)).Select(m => PathOf(arguments, m.Name)).Where(File.Exists).ToArray())
            .FirstOrDefault(able => able.Length == 1) is [var only] ? Keyring.Read(only)
            : OwnerOf(arguments, configuration)?.Key() ?? Load(arguments);
    }

    /// <summary>The keys of all who are named.</summary>
    /// <exception cref="ToolException">A key is not there, cannot be used, or is another's.</exception>
    public IReadOnlyList<SigningKey> LoadAll(ParseResult arguments)
    {
        var (names, files) = (arguments.GetValue(_as) ?? [], arguments.GetValue(_key) ?? []);
        var keys = files.Select(Keyring.Read).ToList();
        keys.AddRange(names.Where(name => keys.TrueForAll(k => k.Name != name)).Select(name => Keyring.Read(PathOf(arguments, name))));
        if (keys.Count == 0)
            return [Keyring.Read(OnlyOne(arguments))];
        if (keys.Find(k => names.Length > 0 && !names.Contains(k.Name)) is { } other)
            throw ToolException.Usage($"A key file belongs to '{other.Name}', who is not named with --as.");
        return keys;
    }

    /// <summary>The member's name, where no signature is needed.</summary>
    public string Name(ParseResult arguments) => arguments.GetValue(_as) is [var name] ? name : Load(arguments).Name;

    /// <summary>Where the key of a member of this name lies on this machine.</summary>
    public string PathOf(ParseResult arguments, string name) => VerifierKey.IsName(name) && Path.GetFileName(name) == name
        ? Path.Combine(_mesh.Keys(arguments), name + Extension) : throw ToolException.Usage($"'{name}' is not a valid member name.");

    private string OnlyOne(ParseResult arguments)
    {
        var folder = _mesh.Keys(arguments);
        var files = Directory.Exists(folder) ? Directory.GetFiles(folder, "*" + Extension) : [];
        return files switch
        {
            [var file] => file,
            [] => throw ToolException.Usage($"There is no key in {folder}. Specify one with --key-file FILE, or create one with: mesh keys new NAME"),
            _ => throw ToolException.Usage($"Choose a member with --as: {folder} has the keys of {string.Join(", ", files.Select(Path.GetFileNameWithoutExtension).Order())}."),
        };
    }
}
