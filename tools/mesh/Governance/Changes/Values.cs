using System.CommandLine;
using Mesh.Contracts.Labels;

namespace Mesh.Tool.Governance.Changes;

/// <summary>A value that people decide about: by its hash, or as a file.</summary>
internal sealed class Values
{
    private readonly Argument<string?> _hash = new("hash") { Description = "The value's SHA-256.", Arity = ArgumentArity.ZeroOrOne };
    private readonly Option<string?> _file = new("--file")
    {
        Description = "Read the value from a file; - for stdin.",
        HelpName = "path",
    };

    public Values(Command command)
    {
        command.Arguments.Add(_hash);
        command.Options.Add(_file);
    }

    /// <exception cref="ToolException">Neither is given, or both are, or it is no hash.</exception>
    public string Read(ParseResult arguments)
    {
        var (hash, file) = (arguments.GetValue(_hash), arguments.GetValue(_file));
        if (hash is null == file is null)
            throw ToolException.Usage("Specify either the value's hash or --file.");
        if (file is not null)
            return ValueHash.Of(Files.ReadText(file));
        return ValueHash.IsHash(hash!) ? hash! : throw ToolException.Usage($"'{Plain.Of(hash!)}' is not a valid hash. It must be 64 lowercase hex digits.");
    }
}
