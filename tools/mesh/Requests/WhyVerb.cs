using System.CommandLine;
using Mesh.Contracts.Records;
using Mesh.Tool.Client;
using Mesh.Tool.Pulling;
using static Mesh.Tool.Requests.RecordWords;

namespace Mesh.Tool.Requests;

/// <summary><c>mesh why</c>: what went wrong, and the causes of waiting, each with its cure.</summary>
internal static class WhyVerb
{
    public static Command Create(Terminal terminal)
    {
        var id = new Argument<string?>("id") { Description = "A number from `mesh requests`, or an answer's id.", Arity = ArgumentArity.ZeroOrOne };
        var since = Since("The period to explain, such as 2h or 7d. Default: 24h, or the last 1,000 requests.");
        var command = new Verb("why", "Say why requests were slow and what would help, or why an expert answered one.", "mesh why --since 2h") { id, since };
        var mesh = new MeshOptions(command, terminal);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            using var router = await new MeshAccess(mesh, arguments, terminal).OpenRouterAsync(cancellationToken);
            router.Service = Problem.Router;
            var query = Query(("id", arguments.GetValue(id)), ("since", Ago(arguments.GetValue(since), terminal)));
            var raw = await router.GetAsync($"mesh/why?{query}", cancellationToken);
            if (mesh.IsJson(arguments))
                terminal.Print(raw.GetRawText());
            else
                Show(router.Read(raw, RecordJson.Default.WaitReport), terminal);
            return ExitCode.Ok;
        });
        return command;
    }

    private static void Show(WaitReport report, Terminal terminal)
    {
        if (report.Request is { } one)
            Show(one, terminal);
        else
            terminal.Print(report.Requests == 0 ? $"No requests are recorded since {When(report.Since, terminal)}."
                : $"{Count(report.Requests, "request")} since {When(report.Since, terminal)} took {Time(report.Seconds)} in all.");
        if (report is { Requests: > 0, Causes: [], Troubles: [] })
            terminal.Print("No avoidable waiting was found.");
        foreach (var trouble in report.Troubles)
        {
            terminal.Print($"\n!  {trouble.Text}");
            terminal.Print($"   {trouble.Advice}{(report.Request is null ? $" `mesh why {trouble.Latest}` shows the last one." : "")}");
        }
        foreach (var (i, cause) in report.Causes.Index())
        {
            terminal.Print($"\n{i + 1}. {Time(cause.LostSeconds)} lost: {cause.Text}");
            terminal.Print($"   {cause.Cure.Lead}: {cause.Cure.Text}");
            if (cause.Cure.Change is { Replay: var replay } change)
                terminal.Print($"   In a replay, a request takes {Time(replay.After)} instead of {Time(replay.Before)}.\n   {change.Command}");
        }
        if (report.Causes.Any(cause => cause.Cure.Change is not null))
            terminal.Print("\n`mesh selfprompt run` proposes such changes, measures them, and undoes those that do not help.");
    }

    private static void Show(RequestRecord record, Terminal terminal)
    {
        var load = record.Replicas.Max(work => work.Load) switch
        {
            LoadReason.First => " for the model's first load",
            LoadReason.Evicted => " after an eviction",
            LoadReason.Expired => " after its keep-alive",
            LoadReason.NoWorker => " for a worker to start",
            _ => "",
        };
        var note = Note(record) is { Length: > 0 } words ? $" ({words})" : "";
        var thoughts = record.ReasoningTokens > 0 ? $", {Number(record.ReasoningTokens)} of them thinking" : "";
        var phases = PhasesOf(record);
        var budget = record.BudgetSeconds > 0 ? $", {Time(record.BudgetSeconds)} of it for the key's budget" : "";
        var tools = record.ToolSeconds > 0 ? $"\n  tools    {Time(record.ToolSeconds)}" : "";
        var away = string.Concat(record.Absences?.Where(one => one.Seconds > 0).Select(one => $"\n  waiting  {Time(one.Seconds)} for {NameOf(one)}") ?? []);
        terminal.Print($"""
            Request {record.Number} for '{record.Model}' at {When(record.At, terminal)} took {Time(record.TotalSeconds)}{note}.
              machine  {MachinesOf(record)}{away}
              loading  {Time(phases.Load)}{load}
              queue    {Time(phases.Queue)}{budget}
              reading  {Time(phases.Read)} for {Count(record.PromptTokens, "token")}, {Number(record.CachedTokens)} of them cached
              writing  {Time(phases.Write)} for {Count(record.CompletionTokens, "token")}{thoughts}{tools}
            """);
        foreach (var reason in record.Why ?? [])
            terminal.Print(Plain.Of(reason));
    }
}
