using System.ComponentModel;
using Mesh.Accounts.Users;
using Mesh.Contracts.Experts;
using Mesh.Features.Status;
using Mesh.Pools.Experts;
using Microsoft.AspNetCore.Mvc;
using Router.Api.Http;

namespace Router.Api.Admin;

/// <summary>A part of <c>GET /mesh/experts</c>. Pages are of experts, so that replicas stay with theirs.</summary>
internal sealed class ExpertQuery
{
    [FromQuery(Name = "search"), Description("Words that must all occur in a name, the source, the worker or the state.")]
    public string? Search { get; set; }

    [FromQuery(Name = "only"), Description("Ids or names of the only entries to list, separated by commas.")]
    public string? Only { get; set; }

    [FromQuery(Name = "offset"), Description("Experts to skip.")]
    public string? Offset { get; set; }

    [FromQuery(Name = "limit"), Description("Maximum number of experts. Default: all.")]
    public string? Limit { get; set; }

    [FromQuery(Name = "replicas"), Description("Maximum number of further replicas listed after each expert. Default: all.")]
    public string? Replicas { get; set; }

    public ExpertList Run(ExpertDirectory experts, ExpertViews views, ModelAccess? access)
    {
        var (words, offset) = (ListQuery.Words(Search), ListQuery.Number("offset", Offset) ?? 0);
        var (limit, replicas) = (ListQuery.Number("limit", Limit) ?? int.MaxValue, ListQuery.Number("replicas", Replicas) ?? int.MaxValue);
        // Read first: the list may become complete in between.
        var isComplete = experts.IsComplete;
        var known = Only is null ? experts.ListWithServers().Where(views.IsShown)
            : Only.Split(',').Select(Find).OfType<ExpertStatus>().Where(status => !status.HostsOnlyStages).DistinctBy(status => status.Id);
        known = known.Where(status => access?.Allows(status.Id) != false);
        var groups = known.Where(status => words.Length == 0 || WordSearch.Matches(words, TextsOf(status))).GroupBy(status => experts.ExpertOf(status.Id)).ToList();
        var page = groups.Skip(offset).Take(limit).SelectMany(group => group.Where(e => e.Id == group.Key).Concat(group.Where(e => e.Id != group.Key).Take(replicas)));
        var created = experts.NamedModels.Where(entry => access?.Allows(entry.Expert) != false).Select(entry => new CreatedModelView(
            entry.Model.Name, entry.Model.Parent ?? entry.Model.Expert.Value, experts.Find(entry.Expert)?.Id.Value));
        return new(views.WithRoles(page)) { Total = groups.Count, Complete = isComplete, Created = [.. created] };

        ExpertStatus? Find(string name) => (ExpertId.TryParse(name, out var id) ? experts.Find(id) : null) ?? experts.Named(name)?.Expert;

        string?[] TextsOf(ExpertStatus status) =>
        [
            status.Id.Value, experts.NameOf(status.Id), experts.ExpertOf(status.Id).Value, status.Worker, views.StateOf(status).State, views.SourceOf(status.Id),
            .. experts.AliasesOf(status.Id), views.HostOf(status),
        ];
    }
}
