using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Contracts.Texts;
using Mesh.Governance;
using Mesh.Governance.Operations;
using Mesh.Governance.Tiers;
using Mesh.Tool.Governance.Proposals;

namespace Mesh.Tool.Governance.Changes;

/// <summary>Changes of the rules themselves.</summary>
internal static class ProposePolicy
{
    public static Command Policy(Terminal terminal)
    {
        var file = new Argument<string>("file") { Description = "JSON of changed fields; - for stdin." };
        var command = new Verb("policy", "Change the governance policy.", "mesh propose policy policy.json --reason 'a larger team'") { file };
        ProposalFlow.Attach(command, terminal, context => Task.FromResult<Operation>(new SetPolicy(Read(context.Arguments.GetValue(file)!, context.Configuration.Policy))));
        return command;
    }

    public static Command Alone(Terminal terminal)
    {
        var state = new Argument<string>("state") { Description = "Default: on in a development mesh, else off." };
        state.AcceptOnlyFromAmong("on", "off");
        var command = new Verb("alone", "Let own machines answer while they cannot reach the mesh, or forbid it.",
            "mesh propose alone on --reason 'our laptops travel'") { state };
        ProposalFlow.Attach(command, terminal, arguments => new SetAlone(arguments.GetValue(state) == "on"));
        return command;
    }

    /// <summary>A policy with the fields of a file in place of its own.</summary>
    public static TierPolicy Read(string path, TierPolicy current)
    {
        var text = Files.ReadText(path);
        try
        {
            var merged = JsonSerializer.SerializeToNode(current, GovernanceJson.Default.TierPolicy)!.AsObject();
            foreach (var (name, value) in JsonNode.Parse(text, documentOptions: JsonFile.Syntax) as JsonObject ?? throw new JsonException("It must be a JSON object."))
                merged[name] = value?.DeepClone();
            // From here on a fault is in the merged text, whose lines are not those of the file.
            text = merged.ToJsonString();
            return JsonFile.Parse<TierPolicy>(text, GovernanceJson.Default.Options)!;
        }
        catch (Exception fault) when (fault is JsonException or ArgumentException or InvalidOperationException)
        {
            throw ToolException.Usage($"{path} is not a valid policy: {JsonFault.Of(fault, text)}");
        }
    }
}
