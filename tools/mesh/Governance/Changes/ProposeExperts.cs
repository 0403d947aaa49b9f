using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Mesh.Contracts.Experts;
using Mesh.Governance.Operations;
using Mesh.Platform.Catalog;
using Mesh.Tool.Client;
using Mesh.Tool.Governance.Proposals;
using Mesh.Tool.Texts;

namespace Mesh.Tool.Governance.Changes;

/// <summary>Changes of who answers.</summary>
internal static class ProposeExperts
{
    public static Command Quarantine(Terminal terminal)
    {
        var (expert, why) = (Expert(), new Option<string>("--why") { Description = "What the expert did.", Required = true });
        var command = new Verb("quarantine", "Stop using one replica of an expert, but keep it loaded.",
            "mesh propose quarantine scripture --why 'repeats itself' --reason 'reported by three users'") { expert, why };
        ProposalFlow.Attach(command, terminal, arguments => new QuarantineExpert(arguments.GetValue(expert), arguments.GetValue(why)!));
        return command;
    }

    public static Command Release(Terminal terminal)
    {
        var expert = Expert();
        var command = new Verb("release", "Release an expert from quarantine.", "mesh propose release scripture --reason 'retrained'") { expert };
        ProposalFlow.AttachChecked(command, terminal, arguments => new ReleaseExpert(arguments.GetValue(expert)));
        return command;
    }

    public static Command Remove(Terminal terminal)
    {
        var expert = Expert();
        var command = new Verb("remove-expert", "Remove an expert.", "mesh propose remove-expert scripture --reason 'replaced'") { expert };
        ProposalFlow.Attach(command, terminal, arguments => new RemoveExpert(arguments.GetValue(expert)));
        return command;
    }

    public static Command Admit(Terminal terminal)
    {
        var name = Expert();
        var model = new Option<string>("--model")
        {
            Description = "Absolute GGUF path on the workers, hf:OWNER/REPO/FILE.gguf, preset:NAME or server:URL.",
            Required = true,
        };
        var adapters = new Option<AdapterSpec[]>("--adapter") { Description = "LoRA adapter, PATH or PATH=SCALE; repeatable.", CustomParser = Adapters, HelpName = "path=scale" };
        var threads = new Option<int?>("--threads") { Description = "Decode threads." };
        var layers = new Option<int?>("--gpu-layers") { Description = "GPU layers; -1: all. Default: as many as fit." };
        var context = new Option<int?>("--context-length") { Description = "Context window in tokens." };
        var description = new Option<string?>("--description") { Description = "What the expert is good at." };
        var replicas = new Option<int?>("--replicas")
        {
            Description = $"Workers to run it on, 1 to {ExpertSpec.MaxReplicas}. Default: 1.",
            CustomParser = result => Number(result),
        };
        var examples = ExamplesOption();
        var command = new Verb("admit-expert", "Add or replace an expert.", "mesh propose admit-expert chemistry --model /models/chemistry.gguf --reason 'asked for by the lab'")
        {
            name, model, adapters, threads, layers, context, description, replicas, examples,
        };
        ProposalFlow.AttachChecked(command, terminal, arguments => new AdmitExpert(new()
        {
            Id = arguments.GetValue(name),
            ModelPath = ExpertFiles.ModelOf(arguments.GetValue(model)!, terminal),
            Adapters = [.. (arguments.GetValue(adapters) ?? []).Select(adapter => ExpertFiles.Pin(adapter, terminal))],
            Threads = arguments.GetValue(threads),
            GpuLayers = arguments.GetValue(layers) ?? ExpertSpec.FittingLayers,
            ContextLength = arguments.GetValue(context),
            Description = arguments.GetValue(description),
            Replicas = arguments.GetValue(replicas) ?? 1,
            Examples = ExamplesIn(arguments.GetValue(examples)),
        }));
        return command;
    }

    public static Command Replicas(Terminal terminal)
    {
        var (expert, number) = (Expert(), new Argument<int>("number") { Description = $"Workers to run it on, 1 to {ExpertSpec.MaxReplicas}.", CustomParser = Number });
        var command = new Verb("replicas", "Change an expert's number of replicas.", "mesh propose replicas code 2 --reason 'the queue is long'") { expert, number };
        ProposalFlow.Attach(command, terminal, async context => new SetReplicas(await OwnExpertAsync(context, context.Arguments.GetValue(expert)), context.Arguments.GetValue(number)));
        return command;
    }

    public static Command Examples(Terminal terminal)
    {
        var (expert, examples, none) = (Expert(), ExamplesOption(), new Option<bool>("--none") { Description = "Clear them." });
        var command = new Verb("examples", "Change an expert's example questions.",
            "mesh propose examples code --examples code.txt --reason 'it gets too few'") { expert, examples, none };
        ProposalFlow.Attach(command, terminal, async context =>
        {
            var given = ExamplesIn(context.Arguments.GetValue(examples));
            return given is null != context.Arguments.GetValue(none) ? throw ToolException.Usage("Give either --examples FILE or --none.")
                : new SetExamples(await OwnExpertAsync(context, context.Arguments.GetValue(expert), mayBeJoined: true), given ?? ExampleQuestions.None);
        });
        return command;
    }

    private static Option<string?> ExamplesOption() => new("--examples") { Description = "5 to 20 questions of its field, one per line.", HelpName = "file" };

    private static ExampleQuestions? ExamplesIn(string? file)
    {
        try
        {
            return file is null ? null : ExamplesFile.Read(file);
        }
        catch (CatalogException fault)
        {
            throw ToolException.Usage(fault.Message);
        }
    }

    /// <summary>Governance does not know the catalogue, so it would take a vote that has no effect. Where no router answers, the name is believed.</summary>
    private static async Task<ExpertId> OwnExpertAsync(ProposalContext context, ExpertId id, bool mayBeJoined = false)
    {
        IReadOnlyList<ExpertAnswer> experts;
        try
        {
            experts = await context.Client.ExpertsAsync(context.Cancellation);
        }
        catch (ToolException)
        {
            return id;
        }
        var machines = (await context.Client.ConfigurationWithMachinesAsync(context.Cancellation)).Machines;
        return experts.FirstOrDefault(expert => expert.IsCalled(id.Value)) switch
        {
            null => throw new ToolException(ExitCode.Refused, $"There is no expert '{id}'. `mesh experts` lists them."),
            { ReplicaOf: { } first } => throw new ToolException(ExitCode.Refused, $"'{id}' is a replica of the expert '{first}'. Name that expert instead."),
            _ when !mayBeJoined && machines?.Any(machine => machine.Experts.Contains(id)) == true =>
                throw new ToolException(ExitCode.Refused, $"'{id}' runs on a joined machine. To add a replica, join another machine with the same model."),
            var found => ExpertId.TryParse(found.Id, out var named) ? named : id,
        };
    }

    private static int Number(ArgumentResult result)
    {
        if (!int.TryParse(result.Tokens[0].Value, CultureInfo.InvariantCulture, out var number) || number is < 1 or > ExpertSpec.MaxReplicas)
            result.AddError($"'{result.Tokens[0].Value}' is not a valid number of replicas: use a whole number from 1 to {ExpertSpec.MaxReplicas}.");
        return number;
    }

    private static Argument<ExpertId> Expert() => new("expert")
    {
        Description = "Expert name.",
        CustomParser = result =>
        {
            if (!ExpertId.TryParse(result.Tokens[0].Value, out var id))
                result.AddError($"'{result.Tokens[0].Value}' is not a valid expert name: use 1 to 64 of a-z, 0-9, '.', '_', '-', with a letter or digit at both ends.");
            return id;
        },
    };

    private static AdapterSpec[]? Adapters(ArgumentResult result)
    {
        var adapters = new List<AdapterSpec>();
        foreach (var text in result.Tokens.Select(t => t.Value))
        {
            var at = text.LastIndexOf('=');
            var scale = 1.0;
            if (at >= 0 && !Numbers.TryParse(text.AsSpan(at + 1), out scale))
            {
                result.AddError($"'{text}' is not a valid adapter (PATH or PATH=0.5): {Numbers.Fault(text[(at + 1)..])}");
                return null;
            }
            adapters.Add(new(at < 0 ? text : text[..at], (float)scale));
        }
        return [.. adapters];
    }
}
