using System.CommandLine;
using Mesh.Hosting.Services;
using Mesh.Hosting.Starting;
using Mesh.Platform.Keys;
using Mesh.Tool.Parsing;

namespace Mesh.Tool.Services;

/// <summary>The arguments of <c>mesh up</c> and <c>mesh serve</c>, each in the form <c>--Name=value</c>.</summary>
/// <param name="Hidden">Those that hold a secret, as variables.</param>
internal sealed record UpSettings(List<string> Arguments, List<(string Name, string Value)> Hidden)
{
    /// <exception cref="ToolException">A word is neither a model nor a setting: a mistyped <c>--print</c> must not install anything.</exception>
    public static UpSettings Read(IReadOnlyList<string> words, Command install)
    {
        var settings = new UpSettings([], []);
        try
        {
            foreach (var (name, value) in StartArguments.Read(words))
                if (value is null)
                    settings.Arguments.Add($"--{name}");
                else
                    settings.Add(Secrets.AreIn(name) ? throw new WrongWordException(name, hasNoValue: false) : name, value);
            return settings;
        }
        catch (WrongWordException fault)
        {
            throw ToolException.Usage(Secrets.AreIn(fault.Word) ? "Unexpected key or token. To join a mesh, run `mesh service install join TOKEN --models MODELS`."
                : fault.HasNoValue ? fault.Message
                : $"{WrongArguments.Unknown(install, fault.Word)} Run `mesh service install --help` for usage.");
        }
    }

    private void Add(string name, string value)
    {
        if (ServicePlan.IsSecret(name, value))
            Hidden.Add((name.Replace(":", "__"), value));
        else
            Arguments.Add($"--{name}={value}");
    }
}
