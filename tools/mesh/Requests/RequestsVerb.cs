using System.CommandLine;
using Mesh.Contracts.Records;
using Mesh.Tool.Client;
using Mesh.Tool.Pulling;
using static Mesh.Tool.Requests.RecordWords;

namespace Mesh.Tool.Requests;

/// <summary><c>mesh requests</c>: where each request's time went, and what each key has used.</summary>
internal static class RequestsVerb
{
    private const int BarWidth = 16, ShownDays = 7, MaxLimit = 1000;

    public static Command Create(Terminal terminal)
    {
        var limit = new Option<int>("--limit") { Description = $"How many requests, up to {MaxLimit}.", DefaultValueFactory = _ => 20 };
        var since = Since("Only requests of this last period, such as 2h or 7d.");
        var model = new Option<string?>("--model") { Description = "Only requests for this model." };
        var key = new Option<string?>("--key") { Description = "Only requests with the API key of this name." };
        var slowest = new Option<bool>("--slowest") { Description = "List the slowest instead of the newest." };
        var running = new Option<bool>("--running") { Description = "List the requests that run or wait now. It needs the admin role." };
        var command = new Verb("requests", "List recent requests with their times, and tokens by key and day.", "mesh requests --slowest")
        {
            limit, since, model, key, slowest, running, RunningVerbs.Cancel(terminal),
        };
        var mesh = new MeshOptions(command, terminal);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            if (arguments.GetValue(limit) is < 1 or > MaxLimit)
                throw ToolException.Usage($"--limit must be 1 to {MaxLimit}.");
            var isRunning = arguments.GetValue(running);
            Option[] ofRecords = [limit, since, model, key, slowest];
            if (isRunning && Array.Find(ofRecords, option => arguments.GetResult(option) is { Implicit: false }) is { } other)
                throw ToolException.Usage($"--running cannot be used with {other.Name}.");
            using var router = await new MeshAccess(mesh, arguments, terminal).OpenRouterAsync(cancellationToken);
            router.Service = Problem.Router;
            var query = Query(
                ("limit", $"{arguments.GetValue(limit)}"), ("since", Ago(arguments.GetValue(since), terminal)),
                ("model", arguments.GetValue(model)),
                ("key", arguments.GetValue(key)), ("order", arguments.GetValue(slowest) ? "slowest" : null));
            var raw = await router.GetAsync(isRunning ? "mesh/requests/running" : $"mesh/requests?{query}", cancellationToken);
            if (mesh.IsJson(arguments))
                terminal.Print(raw.GetRawText());
            else if (isRunning)
                RunningVerbs.Show(router.Read(raw, RecordJson.Default.RunningList), terminal);
            else
                Show(router.Read(raw, RecordJson.Default.RequestList), terminal);
            return ExitCode.Ok;
        });
        return command;
    }

    private static void Show(RequestList list, Terminal terminal)
    {
        if (list.Requests.Count == 0)
            terminal.Print(list.Days.Count == 0 ? "No requests are recorded." : "No recorded request matches.");
        else
        {
            var longest = list.Requests.Max(record => record.TotalSeconds);
            string[] head = ["ID", "WHEN", "KEY", "MODEL", "MACHINE", "IN", "CACHED", "OUT", "TIME", "", "NOTE"];
            Columns.Print([head, .. list.Requests.Select(record => RowOf(record, longest, terminal))], terminal.Print);
            var away = list.Requests.Any(record => PhasesOf(record).Away > 0) ? "A waiting for an absent machine, " : "";
            var tools = list.Requests.Any(record => record.ToolSeconds > 0) ? ", T tools" : "";
            terminal.Print($"\n{Number(list.Requests.Count)} of {Number(list.Total)}. {away}L loading, Q queue, R reading, W writing{tools}. "
                + "`mesh why ID` explains one.");
        }
        if (list.Days.Count == 0)
            return;
        var days = list.Days.GroupBy(use => use.Day).Take(ShownDays).SelectMany(day => day).Select(string[] (use) =>
            [$"{use.Day:O}", use.Key ?? "-", Number(use.Requests), Number(use.PromptTokens), Number(use.CachedTokens), Number(use.CompletionTokens)]);
        terminal.Print("");
        Columns.Print([["DAY", "KEY", "REQUESTS", "IN", "CACHED", "OUT"], .. days], terminal.Print);
    }

    private static string[] RowOf(RequestRecord record, double longest, Terminal terminal) =>
    [
        $"{record.Number}", When(record.At, terminal), record.Key ?? "-", record.Model, MachinesOf(record), Number(record.PromptTokens),
        Number(record.CachedTokens), Number(record.CompletionTokens), Time(record.TotalSeconds), Bar(record, longest),
        record.ToolSeconds > 0 ? $"{Time(record.ToolSeconds)} in tools, {Note(record)}".TrimEnd(',', ' ') : Note(record),
    ];

    /// <summary>Each letter names what the request did in the middle of that part of its time.</summary>
    private static string Bar(RequestRecord record, double longest)
    {
        var width = record.TotalSeconds > 0 ? (int)Math.Ceiling(BarWidth * record.TotalSeconds / longest) : 0;
        var (away, load, queue, _, write) = PhasesOf(record);
        return string.Concat(Enumerable.Range(0, width).Select(i => (i + 0.5) / width * record.TotalSeconds).Select(at =>
            at < away ? 'A' : at < away + load ? 'L' : at < away + load + queue ? 'Q' : at < record.Seconds - write ? 'R'
            : at < record.Seconds ? 'W' : 'T'));
    }
}
