namespace Mesh.Workflows;

/// <summary>
/// What a service's own records call for: the watchdog sees that it runs. One that is lost is started, one that failed or stands still is begun again by its id. So its steps must
/// be safe to repeat.
/// </summary>
public interface IRequiredWorkflows
{
    /// <summary>Asked at every look.</summary>
    Task<IReadOnlyList<RequiredWorkflow>> ListAsync(CancellationToken cancellationToken);

    /// <summary>After an empty list, the watchdog rests until this completes: when the list may have changed.</summary>
    Task WaitForWorkAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>It could go on and did not; it is woken or begun again now.</summary>
    void OnStuck(RequiredWorkflow workflow)
    {
    }

    /// <summary>It was begun again <see cref="RequiredWorkflow.MostRestarts"/> times. It is asked for until the list has it no more.</summary>
    Task GiveUpAsync(RequiredWorkflow workflow, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>The list does not have it any more.</summary>
    Task OnDoneAsync(string id, CancellationToken cancellationToken) => Task.CompletedTask;
}

/// <param name="Name">Of the workflow.</param>
/// <param name="Id">Of its instance: it follows from what it is about, so that a second start is none.</param>
/// <param name="Input">Asked for when it is started.</param>
public sealed record RequiredWorkflow(string Name, string Id, Func<CancellationToken, Task<object>> Input)
{
    public RequiredWorkflow(string name, string id, object input)
        : this(name, id, _ => Task.FromResult(input))
    {
    }

    /// <summary>Changes whenever it gets on.</summary>
    public string Progress { get; init; } = "";

    /// <summary>Whether it could do a step now. One that waits for people stands still, and nothing is wrong with it.</summary>
    public bool IsReady { get; init; } = true;

    /// <summary>How long a step may take.</summary>
    public required TimeSpan Patience { get; init; }

    /// <summary>How long the records may still call for one that has completed.</summary>
    public required TimeSpan EndPatience { get; init; }

    /// <summary>The event that has it look again, tried once before it is begun again; null: it listens to none.</summary>
    public string? WakeEvent { get; init; }

    public int MostRestarts { get; init; } = int.MaxValue;
}
