using System.CommandLine;
using System.Text.RegularExpressions;
using Mesh.Testing.Manual;
using Mesh.Tool.Startup;

namespace Mesh.Tool.Tests.Help;

public sealed partial class ManualTests
{
    [Fact]
    public void Every_command_and_option_that_a_page_names_exists()
    {
        var root = MeshCommand.Create(Terminal.System);
        var uses = Page.All.SelectMany(page => page.Examples.Select(example => example.Command).Concat(page.InlineCode)).SelectMany(code => Use().Matches(code)).ToArray();
        Assert.NotEmpty(uses);
        Assert.All(uses, use =>
        {
            Command command = root;
            foreach (var word in use.Groups["word"].Captures.Select(word => word.Value).TakeWhile(_ => command.Subcommands.Count > 0))
                command = Assert.Single(command.Subcommands, inner => inner.Name == word || inner.Aliases.Contains(word));
            var known = command.Options.Concat(root.Options).SelectMany(option => option.Aliases.Append(option.Name)).ToHashSet();
            // These hand their words on to the host, which has its own help.
            if (!command.TreatUnmatchedTokensAsErrors)
                known.UnionWith(Option().Matches(Mesh.Hosting.Starting.Help.OfServe).Select(option => option.Value));
            Assert.All(Option().Matches(use.Value), option => Assert.Contains(option.Value, known));
        });
    }

    /// <summary>From <c>mesh</c> to the end of its command.</summary>
    [GeneratedRegex(@"(?<=^|\(|&& |; )mesh(?= )( (?<word>[a-z][a-z-]*)(?=[ )]|$))*[^&;|)#]*")]
    private static partial Regex Use();

    [GeneratedRegex(@"(?<= )--[a-z][a-z-]*")]
    private static partial Regex Option();
}
