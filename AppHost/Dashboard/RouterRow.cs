using Aspire.Hosting.MeshModels;

namespace AppHost.Dashboard;

internal enum MeshState
{
    Unknown,

    /// <summary>The router asks for an API key, and AppHost has none.</summary>

    /// <summary>Governance is off, or has no genesis yet.</summary>
    Ungoverned,
    Running,
    Halted,
}

/// <summary>Keeps the router's row up to date: which commands are enabled, and the link to waiting votes.</summary>
internal sealed class RouterRow(MeshRouter router, ResourceNotificationService notifications)
{
    private const string Votes = "/#governance";

    private volatile MeshState _state;

    public MeshState State => _state;

    /// <summary>Null until Aspire has said anything of the router.</summary>
    public ResourceEvent? Current => notifications.TryGetCurrentState(router.Endpoint.Resource.Name, out var current) ? current : null;

    /// <param name="proposals">The hashes of those that wait for votes.</param>
    public async Task ShowAsync(MeshState state, IReadOnlyList<string> proposals)
    {
        var link = proposals switch
        {
            [] => null,
            [var one] => Link($"{Votes}/{one}", "1 waiting vote"),
            _ => Link(Votes, $"{proposals.Count} waiting votes"),
        };
        // Compared with the row itself, because Aspire writes the links anew when the process changes.
        if (state == _state && Current?.Snapshot.Urls.FirstOrDefault(IsOfVotes) == link)
            return;
        _state = state;
        // Every update also makes Aspire ask the commands whether they are enabled.
        await notifications.PublishUpdateAsync(router.Endpoint.Resource, snapshot => snapshot with
        {
            Urls = link is null ? snapshot.Urls.RemoveAll(IsOfVotes) : snapshot.Urls.RemoveAll(IsOfVotes).Add(link),
        });
    }

    private static bool IsOfVotes(UrlSnapshot url) => url.Url.Contains(Votes, StringComparison.Ordinal);

    /// <summary>First, since a narrow column has room for only one link.</summary>
    private UrlSnapshot Link(string path, string text) =>
        new(null, router.Endpoint.Url + path, IsInternal: false) { DisplayProperties = new(text, SortOrder: 2) };
}
