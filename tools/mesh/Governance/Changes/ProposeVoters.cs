using System.CommandLine;
using Mesh.Contracts.Experts;
using Mesh.Governance.Operations;
using Mesh.Tool.Client;
using Mesh.Tool.Governance.Proposals;

namespace Mesh.Tool.Governance.Changes;

/// <summary><c>mesh propose voters</c>: who answers for an ensemble.</summary>
internal static class ProposeVoters
{
    public static Command Create(Terminal terminal)
    {
        var names = new Argument<string[]>("experts") { Description = "Its only voters.", Arity = ArgumentArity.ZeroOrMore };
        var auto = new Option<bool>("--auto") { Description = "Let the mesh choose them again." };
        var ensemble = new Option<string?>("--ensemble") { Description = "An ensemble of the catalogue. Default: mesh.", HelpName = "name" };
        var command = new Verb("voters", "Choose the experts that answer for the model mesh, or for a named ensemble.",
            "mesh propose voters code unix --reason 'together they get more right'") { names, auto, ensemble };
        ProposalFlow.AttachChecked(command, terminal, async context =>
        {
            var named = context.Arguments.GetValue(names) ?? [];
            if (named.Length == 0 != context.Arguments.GetValue(auto))
                throw ToolException.Usage("Give either the experts' names or --auto.");
            if (context.Arguments.GetValue(ensemble) is { } other and not "mesh")
                return await NarrowAsync(other, named, context);
            var experts = named.Length == 0 ? [] : await context.Client.ExpertsAsync(context.Cancellation);
            return new SetVoters([.. named.Select(name => IdOf(name, experts)).Distinct()]);
        });
        return command;
    }

    private static async Task<Operation> NarrowAsync(string ensemble, string[] named, ProposalContext context)
    {
        var experts = await context.Client.ExpertsAsync(context.Cancellation);
        // A vote can be removed after its ensemble has left the catalogue.
        var known = experts.SelectMany(expert => expert.Ensembles ?? []).Union(named.Length == 0 ? context.Configuration.EnsembleVoters.Keys : []);
        if (!known.Contains(ensemble))
            throw ProposeModel.Unknown($"There is no ensemble '{ensemble}' that mixes tokens.", known.Prepend("mesh"));
        var members = experts.Where(expert => expert.Ensembles?.Contains(ensemble) == true).ToList();
        var voters = named.Select(name => members.Find(member => member.IsCalled(name))
            ?? throw ProposeModel.Unknown($"'{name}' is not an expert of '{ensemble}'.", members.Select(member => member.Called)));
        return new SetVoters([.. voters.Select(voter => ExpertId.Parse(voter.Id)).Distinct()]) { Ensemble = ensemble };
    }

    private static ExpertId IdOf(string name, IReadOnlyList<ExpertAnswer> experts)
    {
        var leader = experts.FirstOrDefault(expert => expert.InMesh?.Role == "leader");
        return experts.FirstOrDefault(expert => expert.IsCalled(name)) switch
        {
            null => throw Refused($"There is no expert '{name}'. `mesh list` lists them."),
            { ReplicaOf: { } first } => throw Refused($"'{name}' is a replica of the expert '{first}'. Name that expert instead."),
            { Model.EmbeddingsOnly: true } => throw Refused($"'{name}' is for embeddings only, so it cannot vote."),
            { Pool: { } pool } when leader is not null && pool != leader.Pool => throw Refused(
                $"'{name}' is of another family than '{leader.Called}', which leads mesh. To change the family, name it first in Mesh__Models."),
            var found => ExpertId.Parse(found.Id),
        };

        static ToolException Refused(string why) => new(ExitCode.Refused, why);
    }
}
