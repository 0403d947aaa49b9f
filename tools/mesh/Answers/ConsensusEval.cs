using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Contracts.Experts;
using Mesh.Evaluation.Consensus;
using Mesh.Evaluation.Contests;
using Mesh.Platform.Paths;
using Mesh.Serving.Grading;
using Mesh.Tool.Client;
using Spectre.Console;

namespace Mesh.Tool.Answers;

/// <summary>The options of <c>mesh eval answers</c> that measure a consensus, and their run.</summary>
internal sealed class ConsensusEval(Terminal terminal)
{
    public Option<string?> Model { get; } = new("--model") { Description = "Measure this consensus, and fit its weights. Or the model of a race." };

    public Option<int?> Samples { get; } = new("--samples") { Description = "Measure a vote of so many samples of --model." };

    public Option<string?> Save { get; } = new("--save") { Description = "Write the weights into this catalogue.", HelpName = "file" };

    public bool IsAsked(ParseResult arguments) => new Option[] { Model, Samples, Save }.Any(option => arguments.GetResult(option) is not null);

    public async Task RunAsync(
        ParseResult arguments, GovernanceClient router, Asker asker, LabelledQuestion[] questions, ContestRules rules, bool isJson, CancellationToken cancellationToken)
    {
        var (samples, path) = (arguments.GetValue(Samples), arguments.GetValue(Save));
        if (samples is < 2 or > ConsensusSpec.MaxMembers)
            throw ToolException.Usage($"--samples must be 2 to {ConsensusSpec.MaxMembers}.");
        if (samples is not null && path is not null)
            throw ToolException.Usage("Samples have no weights to save. Leave out --save or --samples.");
        var name = arguments.GetValue(Model) ?? "mesh";
        var consensus = Find(name, samples, (await router.GetAsync("v1/models", ConsensusModelsJson.Default.ModelList, cancellationToken)).Data);
        var file = path is null ? null : new CatalogueWeights(GivenPath.Here.Resolve(path), name, [.. consensus.Members.Select(member => member.Model)]);
        file?.Check();

        var models = consensus.Members.Select((member, i) => (member.Model, Attempt: samples is null ? 0 : i)).ToList();
        if (consensus.Escalate is { } larger)
            models.Add((larger, 0));
        var (alone, numbers) = await terminal.Error.Progress().StartAsync(progress =>
            new Contest(questions, rules, asker.AskPlainAsync, terminal.Clock, progress.Bars()).PollAsync(models, cancellationToken));
        var results = new ConsensusResults(consensus, samples is not null, questions, alone, numbers);
        if (isJson)
            terminal.Print(JsonSerializer.Serialize(results, Results.Json));
        else
            results.Show(terminal);
        file?.Save(results.Weights!.Values);
        if (!isJson && results.Weights is { } weights)
            terminal.Print(Plain.Of(file is not null ? $"Saved the weights in {path}."
                : $"To use the weights, run again with --save CATALOGUE, or add this to the ensemble: \"weights\": {CatalogueWeights.TextOf(weights.Keys, weights.Values)}"));
    }

    private static ConsensusSpec Find(string name, int? samples, Listed[] models)
    {
        var listed = Array.Find(models, model => model.Id.Equals(name, StringComparison.OrdinalIgnoreCase))?.Consensus;
        if (samples is { } count)
            return listed is null ? new([.. Enumerable.Repeat(new ConsensusMember(name), count)])
                : throw ToolException.Usage($"'{name}' is a consensus already. Leave out --samples.");
        var known = string.Join(", ", models.Where(model => model.Consensus is not null).Select(model => model.Id));
        return listed ?? throw ToolException.Usage($"'{name}' is not a consensus that is ready. "
            + (known.Length > 0 ? $"Give --model one of {known}, or add --samples N." : "Add an ensemble with \"consensus\": true to the catalogue, or add --samples N."));
    }

    internal sealed record ModelList(Listed[] Data);

    internal sealed record Listed(string Id, ConsensusSpec? Consensus = null);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, RespectRequiredConstructorParameters = true, RespectNullableAnnotations = true)]
[JsonSerializable(typeof(ConsensusEval.ModelList))]
internal sealed partial class ConsensusModelsJson : JsonSerializerContext;
