using System.CommandLine;
using Mesh.Contracts.Experts;
using Mesh.Governance.Operations;
using Mesh.Tool.Client;
using Mesh.Tool.Governance.Proposals;
using Mesh.Tool.Machines;

namespace Mesh.Tool.Governance.Changes;

/// <summary><c>mesh propose model</c>: how and where models run.</summary>
internal static class ProposeModel
{
    private const int MaxChoices = 32;

    public static Command Create(Terminal terminal)
    {
        var names = new Argument<string[]>("models") { Description = "Each gets the same settings.", Arity = ArgumentArity.OneOrMore };
        var keepAlive = new Option<string?>("--keep-alive")
        { Description = "How long it stays loaded without a request, such as 30m. -1: until memory is short.", HelpName = "time" };
        var length = new Option<int?>("--context") { Description = "Context length.", HelpName = "tokens" };
        var cache = new Option<string>("--cache-type") { Description = "Type of its KV cache." }.AcceptOnlyFromAmong("f16", "q8_0");
        var on = new Option<string[]>("--on") { Description = "A worker or own machine that runs it. Repeat it for more.", HelpName = "machine" };
        var auto = new Option<bool>("--auto") { Description = "Remove all of its voted settings." };
        var command = new Verb("model", "Change how and where models run.",
            "mesh propose model code --keep-alive 30m --reason 'it is loaded too often'") { names, keepAlive, length, cache, on, auto };
        ProposalFlow.AttachChecked(command, terminal, async context =>
        {
            var arguments = context.Arguments;
            var tuning = new ModelTuning(default(ExpertId))
            {
                KeepAliveSeconds = arguments.GetValue(keepAlive) is { } time ? SecondsOf(time) : null,
                ContextLength = arguments.GetValue(length),
                CacheType = arguments.GetValue(cache),
                Machines = arguments.GetValue(on) is { Length: > 0 } machines ? [.. machines.Distinct()] : null,
            };
            if (tuning.IsEmpty != arguments.GetValue(auto))
                throw ToolException.Usage("Give either settings (--keep-alive, --context, --cache-type, --on) or --auto.");
            var experts = await context.Client.ExpertsAsync(context.Cancellation);
            var own = tuning.IsEmpty ? [] : await OwnMachinesAsync(context);
            if (tuning.Machines?.Except(own).FirstOrDefault() is { } unknown)
                throw Unknown($"'{unknown}' is not a worker or own machine that runs models.", own);
            // A vote can be removed after its model has gone.
            var ids = arguments.GetValue(names)!.Select(name =>
                context.Configuration.Tunings.FirstOrDefault(voted => tuning.IsEmpty && voted.Expert.Value == name)?.Expert
                ?? IdOf(name, tuning, experts, own));
            return new TuneModels([.. ids.Distinct().Select(id => tuning with { Expert = id })]);
        });
        return command;
    }

    public static ToolException Unknown(string fault, IEnumerable<string> choices) => new(ExitCode.Refused, !choices.Any() ? fault
        : $"{fault} Choose from {string.Join(", ", choices.Take(MaxChoices))}{(choices.Skip(MaxChoices).Any() ? " and others" : "")}.");

    private static int SecondsOf(string text) => KeepAliveTime.Parse(text) switch
    {
        null => throw ToolException.Usage($"--keep-alive must be {KeepAliveTime.Rule}."),
        { Ticks: < 0 } => -1,
        { } time => (int)Math.Ceiling(time.TotalSeconds),
    };

    private static async Task<string[]> OwnMachinesAsync(ProposalContext context)
    {
        var (machines, _) = await MachinesVerb.AskRouterAsync(context.Client, context.Cancellation);
        return [.. machines.Select(seen => seen.Facts).Where(one => one.Kind == "worker" || one.Trust == "own").Select(one => one.Name)];
    }

    private static ExpertId IdOf(string name, ModelTuning tuning, IReadOnlyList<ExpertAnswer> experts, string[] own)
    {
        var found = experts.FirstOrDefault(expert => expert.Id == name) ?? experts.FirstOrDefault(expert => expert.IsCalled(name))
            ?? throw Unknown($"There is no model '{name}'.", experts.Where(expert => expert.ReplicaOf is null).Select(expert => expert.Called));
        var holders = experts.Where(expert => (expert.ReplicaOf ?? expert.Id) == found.Id).Select(expert => expert.Machine);
        var fault = found switch
        {
            { ReplicaOf: { } first } => $"'{name}' is a replica of the expert '{first}'. Name that expert instead.",
            _ when tuning.IsEmpty => null,
            { OnServer: not null } => $"'{name}' runs on another server. Change its settings there.",
            { Machine: { } machine } when !own.Contains(machine) => $"'{name}' runs on an untrusted machine, which follows no vote.",
            { Machine: not null } when tuning.Machines?.Except(holders).FirstOrDefault() is { } other =>
                $"The home does not have the files of '{name}', so it cannot give them to '{other}'. Pull the model at the home first.",
            _ => null,
        };
        return fault is null ? ExpertId.Parse(found.Id) : throw new ToolException(ExitCode.Refused, fault);
    }
}
