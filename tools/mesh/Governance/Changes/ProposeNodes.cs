using System.CommandLine;
using Mesh.Governance.Members;
using Mesh.Governance.Operations;
using Mesh.Tool.Governance.Proposals;

namespace Mesh.Tool.Governance.Changes;

/// <summary><c>mesh propose node add|remove</c>: who witnesses.</summary>
internal static class ProposeNodes
{
    public static Command Create(Terminal terminal) => new("node", "Add or remove ledger witnesses.") { Add(terminal), Remove(terminal) };

    private static Command Add(Terminal terminal)
    {
        var name = new Argument<string>("name") { Description = "Node name." };
        var key = new Option<string>("--key") { Description = "Public key, from /chorus/node.", Required = true, HelpName = "vkey" };
        var kind = new Option<NodeKind>("--kind") { Description = "Node kind.", Required = true };
        var url = new Option<string?>("--node-url") { Description = "Node address." };
        var member = new Option<string?>("--learning-member") { Description = "A router's member in training rounds. Default: local." };
        var command = new Verb("add", "Add a node.",
            "mesh propose node add worker-3 --key worker-3+1a2b3c4d+BG... --kind worker --node-url http://10.0.0.7:8090 --reason 'a third machine'")
        {
            name, key, kind, url, member,
        };
        ProposalFlow.Attach(command, terminal, context => Task.FromResult<Operation>(new AdmitNode(
            new(context.Arguments.GetValue(name)!, context.Arguments.GetValue(key)!, context.Arguments.GetValue(kind),
                context.Arguments.GetValue(url), context.Arguments.GetValue(member)))),
            hasKeyAlias: false);
        return command;
    }

    private static Command Remove(Terminal terminal)
    {
        var name = new Argument<string>("name") { Description = "Node name." };
        var command = new Verb("remove", "Remove a node.", "mesh propose node remove worker-3 --reason 'the machine is gone'") { name };
        ProposalFlow.Attach(command, terminal, arguments => new RemoveNode(arguments.GetValue(name)!));
        return command;
    }
}
