using System.CommandLine;
using Mesh.Governance.Operations;
using Mesh.Tool.Governance.Proposals;
using Mesh.Tool.Models;

namespace Mesh.Tool.Governance.Changes;

/// <summary>What takes the place of <c>mesh create</c> and <c>mesh rm</c> where models need a vote.</summary>
internal static class ProposeCreation
{
    public static Command Create(Terminal terminal)
    {
        var verb = new Verb("create", "Make a model from one that the mesh has, with a Modelfile.",
            "mesh propose create pirate -f Modelfile --reason 'for the games night'");
        var draft = new CreateVerb(terminal).AttachDraft(verb);
        ProposalFlow.Attach(verb, terminal, context => draft(context.Arguments, context.Client, context.Cancellation));
        return verb;
    }

    public static Command Remove(Terminal terminal)
    {
        var name = new Argument<string>("name") { Description = "Name of the created model." };
        var verb = new Verb("remove-model", "Remove a model that a vote has created. Its weights stay.",
            "mesh propose remove-model pirate --reason 'no longer needed'")
        { name };
        ProposalFlow.Attach(verb, terminal, arguments => new RemoveModel(arguments.GetValue(name)!));
        return verb;
    }
}
