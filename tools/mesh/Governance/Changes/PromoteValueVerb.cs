using System.CommandLine;
using Mesh.Governance.Operations;
using Mesh.Tool.Governance.Proposals;
using Mesh.Tool.Texts;

namespace Mesh.Tool.Governance.Changes;

/// <summary><c>mesh propose promote-value</c>: a value from outside is used as the mesh's own, for one purpose and a time.</summary>
internal static class PromoteValueVerb
{
    public static Command Create(Terminal terminal)
    {
        var command = new Verb("promote-value", "Trust an untrusted value for one purpose.",
            "mesh propose promote-value --file town.txt --purpose weather --for 30d --why 'it is the town'\\''s own page' --reason 'asked for every day'");
        var value = new Values(command);
        var purpose = new Option<string>("--purpose") { Description = "Name that requests send as mesh.purpose.", Required = true };
        var time = new Option<TimeSpan?>("--for")
        {
            Description = "Duration, at most 366d.",
            Required = true,
            CustomParser = Durations.Parse,
            HelpName = "time",
        };
        var why = new Option<string>("--why") { Description = "Why it can be trusted.", Required = true };
        foreach (var option in new Option[] { purpose, time, why })
            command.Options.Add(option);
        ProposalFlow.Attach(command, terminal, arguments => new PromoteValue(
            value.Read(arguments), arguments.GetValue(purpose)!, terminal.Now + (long)Math.Max(1, arguments.GetValue(time)!.Value.TotalSeconds), arguments.GetValue(why)!));
        return command;
    }
}
