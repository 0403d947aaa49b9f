using System.CommandLine;
using Mesh.Hosting.Processes;
using Mesh.Tool.Chat;
using Mesh.Tool.Client;
using Mesh.Tool.Pulling;

namespace Mesh.Tool.Launching;

/// <summary><c>mesh launch</c>: gets a model as <c>mesh run</c> does. Then a coding tool takes the place of this process.</summary>
internal static class LaunchVerb
{
    public const string Name = "launch";

    private static readonly TimeSpan ReadingTime = TimeSpan.FromSeconds(3);

    public static Command Create(Terminal terminal)
    {
        var toolName = new Argument<string>("tool") { Description = "claude, codex or opencode." };
        var modelName = new Argument<string?>("model") { Description = $"{GivenModel.Forms} Default: mesh.", Arity = ArgumentArity.ZeroOrOne };
        var further = new Argument<string[]>("arguments") { Description = "Passed on to the tool. Put the options below before them." };
        var modelOption = new Option<string[]>("--model", "-m") { Description = "The model, as the tools' own option names it.", HelpName = "model" };
        var verb = new Verb(Name, "Start claude, codex or opencode with a model of the mesh.",
            "mesh launch claude qwen3.5:9b\nmesh launch codex exec 'Explain this project'\nmesh launch opencode -- --help")
        { toolName, modelName, further, modelOption };
        verb.HandlesInterrupt = true;
        var mesh = new MeshOptions(verb, terminal, hasJson: false);
        verb.Does(terminal, (arguments, cancellationToken) => HubErrors.ReportAsync(async () =>
        {
            var tool = CodingTool.Named(arguments.GetValue(toolName)!);
            var program = tool.Find(terminal);
            var (word, rest) = (arguments.GetValue(modelName) ?? "", arguments.GetValue(further) ?? []);
            var isForTool = LaunchWords.MayBeForTool(word, tool);
            var (option, passed) = tool.TakeModel(isForTool ? [word, .. rest] : rest is ["--", .. var after] ? after : rest);
            var chosen = (option ?? arguments.GetValue(modelOption)?.LastOrDefault()) is { Length: > 0 } value ? tool.ModelOf(value) : null;
            var model = GivenModel.Read(isForTool || word == "" ? chosen ?? ChatModel.Default : word, terminal.Variable);
            // Not disposed, since the signal may come at any time.
            var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            using var interrupt = terminal.Streams.OnInterrupt(stop.Cancel);
            var access = new MeshAccess(mesh, arguments, terminal);
            using var models = await access.OpenOrStartAsync(model, stop.Token);
            if (isForTool && await access.ExplainAsync(() => models.HasAsync(word, stop.Token), stop.Token))
                (model, passed) = (new(word), passed is [_, "--", .. var others] ? others : passed[1..]);
            var ready = await ReadyModel.GetAsync(access, models, model, terminal, stop.Token);
            // The option may name the model that the word has just brought.
            if (chosen is not null && chosen != model.Word && chosen != ready.Name)
            {
                await ready.WaitUntilKeptAsync(terminal, stop.Token);
                terminal.Say($"Two models are named. The option's '{chosen}' is used, not '{word}'.");
                ready = await ReadyModel.GetAsync(access, models, GivenModel.Read(chosen, terminal.Variable), terminal, stop.Token);
            }
            var target = await access.ExplainAsync(
                () => LaunchTarget.LoadAsync(models.Router, mesh.ApiKey(arguments), ready.Name, terminal, stop.Token), stop.Token);
            await ready.WaitUntilKeptAsync(terminal, stop.Token);
            var start = await tool.AdaptAsync(tool.StartFor(target, passed, terminal), program, terminal.Clock, stop.Token);
            await AnnounceAsync(tool, target, start, terminal, stop.Token);
            interrupt.Dispose();
            stop.Token.ThrowIfCancellationRequested();
            return Foreground.Run(program[0], [.. program[1..], .. start.Arguments], start.Variables);
        }));
        return verb;
    }

    private static async Task AnnounceAsync(
        CodingTool tool, LaunchTarget target, ToolStart start, Terminal terminal, CancellationToken cancellationToken)
    {
        string[] warnings = [.. target.WarningsFor(tool).Concat(start.Warnings).Select(warning => $"Warning: {warning}")];
        foreach (var line in warnings.Append($"Starting {tool.Name} with the model '{target.Model}' at {target.Address}."))
            await terminal.Error.Profile.Out.Writer.WriteLineAsync(Plain.Of(line), cancellationToken);
        // The tool may clear the screen.
        if (warnings.Length > 0 && terminal.IsInteractive)
            await Task.Delay(ReadingTime, terminal.Clock, cancellationToken);
    }
}
