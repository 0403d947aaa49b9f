using Aspire.Hosting.ApplicationModel;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.Dashboard;

/// <summary>The rows that Aspire sends to its dashboard, and their commands.</summary>
internal sealed class Rows(DistributedApplication app)
{
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(4);

    public CustomResourceSnapshot Router => Find("router")!;

    public UrlSnapshot? Votes => Router.Urls.SingleOrDefault(url => url.DisplayProperties.DisplayName.Contains("waiting vote"));

    /// <summary>Null also for a hidden one.</summary>
    public CustomResourceSnapshot? Find(string name) =>
        app.ResourceNotifications.TryGetCurrentState(name, out var row) && !row.Snapshot.IsHidden ? row.Snapshot : null;

    public string? PropertyOf(string name, string property) => Find(name)?.Properties.SingleOrDefault(p => p.Name == property)?.Value?.ToString();

    /// <param name="state">How its text begins; null: there is no such row.</param>
    public Task ShowsAsync(string name, string? state) => Eventually.HoldsAsync(
        () => state is null ? Find(name) is null : Find(name)?.State?.Text.StartsWith(state, StringComparison.Ordinal) == true,
        $"{name} is {state ?? "gone"}", Limit, () => $"{Find(name)?.State?.Text} {PropertyOf(name, "Reason")}");

    /// <summary>Waits until just these of the mesh's commands are enabled.</summary>
    public Task OffersAsync(params string[] commands) => Eventually.HoldsAsync(
        () => Enabled().SequenceEqual(commands), $"the router offers {string.Join(", ", commands)}", Limit, () => string.Join(", ", Enabled()));

    public async Task<ExecuteCommandResult> RunAsync(string command, string text)
    {
        using var limit = new CancellationTokenSource(Limit);
        var argument = new InteractionInput { Name = command == "pull" ? "model" : "reason", InputType = InputType.Text, Value = text };
        return await app.ResourceCommands.ExecuteCommandAsync("router", command, new([argument]), limit.Token);
    }

    public async Task SucceedsAsync(string command, string text)
    {
        var result = await RunAsync(command, text);
        Assert.True(result.Success, result.Message);
    }

    public async Task FailsAsync(string command, string text, string cause)
    {
        var result = await RunAsync(command, text);
        Assert.False(result.Success);
        Assert.Contains(cause, result.Message);
    }

    private IEnumerable<string> Enabled() => Router.Commands
        .Where(command => command is { Name: "pull" or "halt" or "resume", State: ResourceCommandState.Enabled }).Select(command => command.Name);
}
