using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Mesh.Tool.Client;
using Mesh.Tool.Pulling;
using static Mesh.Tool.Requests.RecordWords;

namespace Mesh.Tool.Requests;

/// <summary><c>mesh usage</c>: the counters that budgets are kept by.</summary>
internal static class UsageVerb
{
    private static readonly string[] Figures = ["requests", "prompt_tokens", "completion_tokens"];

    public static Command Create(Terminal terminal)
    {
        var days = new Option<int?>("--days") { Description = "How many days, up to the last one. Default: 30." };
        var from = new Option<string?>("--from") { Description = "The first day in UTC, such as 2030-12-01.", HelpName = "day" };
        var to = new Option<string?>("--to") { Description = "The last day in UTC. Default: today.", HelpName = "day" };
        var key = new Option<string?>("--key") { Description = "Only the API key of this name." };
        var model = new Option<string?>("--model") { Description = "Only this model." };
        var csv = new Option<bool>("--csv") { Description = "Print CSV for a spreadsheet." };
        var command = new Verb("usage", "Show requests and tokens for each day, key and model.", "mesh usage --days 7 --csv")
        {
            days, from, to, key, model, csv,
        };
        var mesh = new MeshOptions(command, terminal);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            if (arguments.GetValue(csv) && mesh.IsJson(arguments))
                throw ToolException.Usage("Choose either --csv or --json.");
            if (arguments.GetValue(days) is { } count && (count < 1 || arguments.GetValue(from) is not null))
                throw ToolException.Usage("--days must be 1 or more, and cannot be combined with --from.");
            var path = "mesh/usage?" + Query(
                ("days", arguments.GetValue(days)?.ToString(CultureInfo.InvariantCulture)), ("from", Day(arguments, from)), ("to", Day(arguments, to)),
                ("key", arguments.GetValue(key)), ("model", arguments.GetValue(model)), ("format", arguments.GetValue(csv) ? "csv" : "json"));
            using var router = await new MeshAccess(mesh, arguments, terminal).OpenRouterAsync(cancellationToken);
            router.Service = Problem.Router;
            if (arguments.GetValue(csv))
                terminal.Print((await router.GetTextAsync(path, cancellationToken)).ReplaceLineEndings("\n").TrimEnd('\n'));
            else if (await router.GetAsync(path, cancellationToken) is var report && mesh.IsJson(arguments))
                terminal.Print(report.GetRawText());
            else
                Show(report, terminal);
            return ExitCode.Ok;
        });
        return command;
    }

    private static string? Day(ParseResult arguments, Option<string?> option) =>
        arguments.GetValue(option) is not { } text ? null
        : DateOnly.TryParseExact(text, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out _) ? text
        : throw ToolException.Usage($"{option.Name} must be a day such as 2030-12-31.");

    private static void Show(JsonElement report, Terminal terminal)
    {
        JsonElement[] rows = [.. report.GetProperty("data").EnumerateArray()];
        var range = $"from {report.GetProperty("from")} to {report.GetProperty("to")} (UTC)";
        if (rows.Length == 0)
        {
            terminal.Print($"Nothing was used {range}.");
            return;
        }
        var lines = rows.Select(string[] (row) => [$"{row.GetProperty("day")}", KeyOf(row), $"{row.GetProperty("model")}", .. Sums([row])]);
        Columns.Print([["DAY", "KEY", "MODEL", "REQUESTS", "IN", "OUT", "TOTAL"], .. lines], terminal.Print);
        terminal.Print($"\nBy key, {range}:");
        var keys = rows.GroupBy(KeyOf).OrderBy(same => same.Key, StringComparer.Ordinal).Select(string[] (same) => [same.Key, .. Sums([.. same])]);
        Columns.Print([["KEY", "REQUESTS", "IN", "OUT", "TOTAL"], .. keys], terminal.Print);
    }

    private static string KeyOf(JsonElement row) => row.GetProperty("key").GetString() ?? "-";

    private static IEnumerable<string> Sums(JsonElement[] rows)
    {
        var sums = Array.ConvertAll(Figures, name => rows.Sum(row => row.GetProperty(name).GetInt64()));
        return sums.Append(sums[1] + sums[2]).Select(Number);
    }
}
