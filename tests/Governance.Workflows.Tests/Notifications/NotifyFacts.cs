using Mesh.Testing.Governance;

namespace Governance.Workflows.Tests.Notifications;

/// <summary>A lab that is not started yet, and one receiver.</summary>
public abstract class NotifyFacts : IAsyncLifetime
{
    private protected NotifyLab Lab { get; } = new();

    protected Inbox Inbox { get; private set; } = null!;

    public async Task InitializeAsync() => Inbox = await Inbox.StartAsync();

    public async Task DisposeAsync()
    {
        await Lab.DisposeAsync();
        await Inbox.DisposeAsync();
    }

    protected Task StartAsync() => Lab.StartAsync(NotifyLab.Webhooks(Inbox.Url));

    /// <summary>All that the receiver gets of what has happened so far.</summary>
    protected async Task<Post[]> ToldAsync()
    {
        await Lab.SettledAsync();
        return Inbox.Taken;
    }
}
