using System.CommandLine;
using Mesh.Learning.Evaluation;
using Mesh.Tool.Client;
using Mesh.Tool.Parsing;
using Mesh.Tool.Texts;

namespace Mesh.Tool.Learning;

/// <summary><c>mesh learn evaluate</c>: ways of choosing experts, judged on the answers that people rated.</summary>
internal static class EvaluateVerb
{
    public static Command Create(Terminal terminal)
    {
        var person = new Option<string?>("--without-person") { Description = "Also estimate without this API key's ratings.", HelpName = "name" };
        var since = new Option<string?>("--without-since") { Description = "Also estimate without ratings since this time.", HelpName = "time" };
        var until = new Option<string?>("--without-until") { Description = "End of that period.", HelpName = "time" };
        var command = new Verb("evaluate", "Estimate the effect of learning (admins only).",
            "mesh learn evaluate\nmesh learn evaluate --without-since 12h") { person, since, until };
        var mesh = new MeshOptions(command, terminal);
        WrongArguments.RefuseSecrets(command);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            var named = FeedbackChoice.Of(arguments.GetValue(person), isAll: false, completion: null, arguments.GetValue(since), arguments.GetValue(until), terminal.Now);
            var leftOut = named.Query.Length == 0 ? null : named with { IsAll = named.Person is null };
            using var client = new LearningClient(mesh, arguments);
            var (evaluation, json) = await client.EvaluateAsync(leftOut, cancellationToken);
            if (mesh.IsJson(arguments))
                terminal.Print(json);
            else if (evaluation.AsAnswered is null)
                terminal.Say($"There is nothing to evaluate yet. This needs rated answers for which the mesh chose among several experts.");
            else
                Show(terminal, evaluation, leftOut);
            return ExitCode.Ok;
        });
        return command;
    }

    private static void Show(Terminal terminal, TrafficEvaluation evaluation, FeedbackChoice? leftOut)
    {
        List<(string Name, Estimate? Estimate)> ways =
            [("the mesh as it answered", evaluation.AsAnswered), ("the gate alone", evaluation.GateAlone), ("the regression", evaluation.Regression)];
        if (leftOut is not null)
            ways.Add(("the candidate", evaluation.Candidate));
        terminal.Out.Write(LearningView.Of(ways));
        if (leftOut is not null)
            terminal.Say($"The candidate is the regression without {leftOut.Words}.");
        foreach (var (name, estimate) in ways)
            if (LearningView.Doubt(estimate) is { } doubt)
                terminal.Say($"[yellow]Do not rely on the estimate for {name}: {doubt}[/]");
        if (leftOut is { IsAll: true })
        {
            terminal.Say($"Both estimates use the ratings of that period. If they are false, so is this comparison.");
            var end = leftOut.Until is { } until ? $" --until {Times.Text(until)}" : "";
            terminal.Say($"To propose it: mesh propose learning --ignore-since {Times.Text(leftOut.Since ?? DateTimeOffset.UnixEpoch)}{end} --reason '...'");
        }
    }
}
