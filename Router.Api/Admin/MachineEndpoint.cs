using System.ComponentModel;
using Mesh.Features.Status;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Hosting;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.Options;
using Router.Api.Http;
using Router.Api.Http.OpenApi;

namespace Router.Api.Admin;

internal sealed class MachineQuery
{
    [FromQuery(Name = "search"), Description("Words that must all occur in its name, host name, kind, trust, CPU, GPUs or models.")]
    public string? Search { get; set; }

    [FromQuery(Name = "state"), Description("Only machines in this state, such as ready or away.")]
    public string? State { get; set; }

    [FromQuery(Name = "sort"), Description("name (the default; workers come first), state, cores, memory, speed, sessions or share.")]
    public string? Sort { get; set; }

    [FromQuery(Name = "order"), Description("asc or desc. Default: asc for name and state, else desc.")]
    public string? Order { get; set; }

    [FromQuery(Name = "offset"), Description("Machines to skip.")]
    public string? Offset { get; set; }

    [FromQuery(Name = "limit"), Description("Maximum number of machines, up to 1000. Default: 100.")]
    public string? Limit { get; set; }

    [FromQuery(Name = "group"), Description("computer: the workers of one computer are one machine, with the first one's name.")]
    public string? Group { get; set; }

    [FromQuery(Name = "at"), Description("KIND:NAME. If that machine matches, its page is returned, whatever the offset.")]
    public string? At { get; set; }
}

/// <summary><c>GET /mesh/machines</c>.</summary>
internal static class MachineEndpoint
{
    private const int DefaultLimit = 100, MaxLimit = 1000;

    /// <summary>Machines are in the order of their names before, so that decides between equals.</summary>
    private static readonly Dictionary<string, Func<MachineRow, int, double>> Sorts = new()
    {
        ["name"] = (_, place) => place,
        ["state"] = (machine, _) => MachineRow.States.IndexOf(machine.State),
        ["cores"] = (machine, _) => machine.Computer?.Cores ?? 0,
        ["memory"] = (machine, _) => machine.Computer?.MemoryBytes ?? 0,
        ["speed"] = (machine, _) => machine.Fastest?.TokensPerSecond ?? 0,
        ["sessions"] = (machine, _) => machine.Sessions,
        ["share"] = (machine, _) => machine.Tokens,
    };

    public static void MapMachines(this IEndpointRouteBuilder app) => app.MapGet("/mesh/machines", List).WithNumbers("offset", "limit")
        .Describe<MachineList>("Mesh", "Lists workers and joined machines with their hardware, models, speed, load and share of the work.");

    private static JsonHttpResult<MachineList> List(
        [AsParameters] MachineQuery query, MachineViews views, IMeshNode node, NodeSleep sleep, IOptions<GovernanceOptions> governance)
    {
        var (words, state) = (ListQuery.Words(query.Search), ListQuery.OneOf("state", query.State, MachineRow.States));
        var sort = ListQuery.OneOf("sort", query.Sort, Sorts.Keys) ?? "name";
        var sign = (ListQuery.OneOf("order", query.Order, ["asc", "desc"]) ?? (sort is "name" or "state" ? "asc" : "desc")) == "asc" ? 1 : -1;
        var (offset, limit) = (ListQuery.Number("offset", query.Offset) ?? 0, ListQuery.Number("limit", query.Limit, MaxLimit) ?? DefaultLimit);

        var all = views.All(byComputer: ListQuery.OneOf("group", query.Group, ["computer"]) is not null);
        var totals = new MachineTotals(
            all.Count, all.Count(m => !m.IsJoined), all.Count(m => m.IsJoined), all.CountBy(m => m.State).OrderBy(count => MachineRow.States.IndexOf(count.Key)).ToDictionary(),
            all.Sum(m => m.Sessions), all.Sum(m => m.Tokens));
        var found = all.FindAll(machine => (state is null || machine.State == state) && (words.Length == 0 || WordSearch.Matches(words, views.TextsOf(machine))));
        var sorted = found.Index().OrderBy(each => sign * Sorts[sort](each.Item, each.Index)).Select(each => each.Item).ToList();
        if (limit > 0 && !string.IsNullOrEmpty(query.At) && sorted.FindIndex(machine => machine.Id == query.At) is >= 0 and var place)
            offset = place - place % limit;
        var page = sorted.Skip(offset).Take(limit).Select(machine => views.Of(machine, words, totals.Tokens));
        var hosts = all.Where(m => !m.IsJoined).SelectMany(m => m.Names, (m, name) => (name, m.HostName)).DistinctBy(one => one.name);
        return TypedResults.Json(
            new MachineList(
                [.. page], found.Count, offset, limit, totals, (int)RecentWork.Window.TotalSeconds,
                governance.Value.Enabled || node.IsGoverned, hosts.ToDictionary(), !sleep.Awake.IsCompleted),
            MeshJson.Default.MachineList);
    }
}
