using System.CommandLine;
using Mesh.Tool.Parsing;
using Mesh.Tool.Texts;

namespace Mesh.Tool.Learning;

/// <summary>Which feedback a verb reads or removes. Without any of these options it is all of the caller's own.</summary>
internal sealed class FeedbackOptions
{
    private readonly Terminal _terminal;
    private readonly Option<string?> _person = new("--person") { Description = "Ratings of this API key (admins only). Default: yours.", HelpName = "name" };
    private readonly Option<bool> _all = new("--all") { Description = "Everyone's ratings (admins only)." };
    private readonly Option<string?> _completion = new("--completion") { Description = "Only ratings of this answer.", HelpName = "id" };
    private readonly Option<string?> _since = new("--since") { Description = $"Start time. {Times.Help}", HelpName = "time" };
    private readonly Option<string?> _until = new("--until") { Description = "End time.", HelpName = "time" };

    public FeedbackOptions(Command command, Terminal terminal)
    {
        _terminal = terminal;
        foreach (var option in new Option[] { _person, _all, _completion, _since, _until })
            command.Options.Add(option);
        WrongArguments.RefuseSecrets(command);
    }

    public FeedbackChoice Read(ParseResult arguments) => FeedbackChoice.Of(
        arguments.GetValue(_person), arguments.GetValue(_all), arguments.GetValue(_completion), arguments.GetValue(_since), arguments.GetValue(_until), _terminal.Now);
}
