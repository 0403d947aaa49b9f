using System.CommandLine;

namespace Mesh.Tool.Startup;

/// <summary>What <c>mesh</c> alone and <c>mesh --help</c> print.</summary>
internal static class Overview
{
    private static readonly (string Title, string Names)[] Groups =
    [
        ("Everyday commands", "run open docs launch pull list ps stop rm serve down why doctor"),
        ("Models and answers", "chat batch search create remember mcp experts models requests cache verify"),
        ("Hosting", "up service api-keys users usage backup restore"),
        ("Several machines", "join lend leave pair invite machines revoke fleet"),
        ("Proposals and votes", "status propose waiting show approve reject withdraw checks notify phase selfprompt"),
        ("Keys, halts and the ledger", "init member keys sign halt resume override ledger"),
        ("Measuring and training", "eval train learn fieldprint simulate"),
    ];

    public static void WriteEveryday(Command root, TextWriter output) => Write(root, Groups[..1], output, """
        To begin, `mesh run` suggests models that fit this machine.
        `mesh --help` lists all commands, and `mesh COMMAND --help` explains one.
        """);

    public static void WriteAll(Command root, TextWriter output) => Write(root, Groups, output, """
        Options:
          -?, -h, --help  Show help. After a command, show its options and an example.
          --version       Show the version.
        """);

    private static void Write(Command root, (string Title, string Names)[] groups, TextWriter output, string end)
    {
        output.WriteLine($"{root.Description}\n\nUsage: mesh COMMAND [options]");
        foreach (var (title, names) in groups)
        {
            output.WriteLine($"\n{title}:");
            foreach (var command in names.Split(' ').SelectMany(name => root.Subcommands.Where(one => one.Name == name)))
                output.WriteLine($"  {string.Join(", ", command.Aliases.Prepend(command.Name)),-10}  {command.Description}");
        }
        output.WriteLine($"\n{end}");
    }
}
