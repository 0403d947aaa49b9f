using System.CommandLine;
using Mesh.Tool.Governance;
using Mesh.Tool.Verbs;

namespace Mesh.Tool.Learning;

/// <summary>Which feedback a verb reads or removes. Without any of these options it is all of the caller's own.</summary>
internal sealed class FeedbackOptions
{
    private readonly Terminal _terminal;
    private readonly Option<string?> _person = new("--person") { Description = "The feedback that came with the API key of this name. For admins.", HelpName = "name" };
    private readonly Option<bool> _all = new("--all") { Description = "Everybody's feedback. For admins." };
    private readonly Option<string?> _completion = new("--completion") { Description = "Only feedback on this answer.", HelpName = "id" };
    private readonly Option<string?> _since = new("--since") { Description = $"Only feedback from this time on. {Times.Help}", HelpName = "time" };
    private readonly Option<string?> _until = new("--until") { Description = "Only feedback up to this time. A date alone means the start of that day.", HelpName = "time" };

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
