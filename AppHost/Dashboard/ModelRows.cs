using Aspire.Hosting.MeshModels;

namespace AppHost.Dashboard;

/// <summary>
/// A row below the router's for each model. Aspire shows every resource that is published, also one that the application was built without.
/// It cannot delete a row, so a removed model's is hidden. One caller at a time.
/// </summary>
internal sealed class ModelRows(MeshRouter router, RouterRow parent, ResourceNotificationService notifications, IServiceProvider services)
{
    /// <summary>Of the row that says why no model is shown. No expert has this id.</summary>
    private const string NoticeId = "";

    private static readonly ModelState Unloaded = new("Unloaded", KnownResourceStateStyles.Info, "The next request loads the model.");
    private static readonly ModelState Removed = new("Removed", KnownResourceStateStyles.Info);

    private readonly Dictionary<string, (MeshModelResource Resource, ModelReport Report)> _rows = [];
    private readonly HashSet<string> _shown = [];

    public async Task ShowAsync(ExpertList list)
    {
        foreach (var expert in list.Experts)
            await ShowAsync(expert.Id, StateOf(expert), expert);
        // A router that starts lists only some.
        await HideAsync(id => (list.Complete || id == NoticeId) && list.Experts.All(expert => expert.Id != id));
    }

    /// <summary>Gives every row this state, while the router cannot be asked.</summary>
    public async Task ShowAllAsync(ModelState state)
    {
        foreach (var id in _shown)
            await _rows[id].Report.ShowAsync(state);
    }

    /// <summary>One row in place of the models.</summary>
    public async Task ShowInsteadAsync(ModelState state)
    {
        await ShowAsync(NoticeId, state, null);
        await HideAsync(id => id != NoticeId);
    }

    /// <summary>Nothing waits for these rows, so they need not call an unloaded model running.</summary>
    private static ModelState StateOf(Expert expert) =>
        expert is { State: "unloaded", Model: not null } ? Unloaded : ModelState.Of(expert, wasRunning: false);

    private async Task ShowAsync(string id, ModelState state, Expert? expert)
    {
        if (!_rows.TryGetValue(id, out var row))
        {
            // The id of a pulled model ends in a hash.
            var name = expert is null ? "models"
                : ModelNames.ResourceNameOf("model", expert.Name ?? id, [.. _rows.Values.Select(other => other.Resource)]);
            var resource = new MeshModelResource(name, id, router);
            _rows[id] = row = (resource, new(resource, services));
        }
        if (_shown.Add(id))
            await notifications.PublishUpdateAsync(row.Resource, snapshot => snapshot with
            {
                ResourceType = "Model",
                IconName = "BrainCircuit",
                IsHidden = false,
                // Aspire sets the parent only for resources that it knew at the start.
                Properties = [new(CustomResourceKnownProperties.Source, expert?.Name ?? id), new("resource.parentName", parent.Current?.ResourceId)],
                Relationships = [new(router.Endpoint.Resource.Name, "Parent")],
            });
        await row.Report.ShowAsync(state, expert);
    }

    private async Task HideAsync(Func<string, bool> isGone)
    {
        foreach (var id in _shown.Where(isGone).ToList())
        {
            _shown.Remove(id);
            await _rows[id].Report.ShowAsync(Removed);
            await notifications.PublishUpdateAsync(_rows[id].Resource, snapshot => snapshot with { IsHidden = true });
        }
    }
}
