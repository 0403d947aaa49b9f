namespace Mesh.Contracts.Records;

/// <summary>The feature of a request that a door has sent to the home. If the local router gets it afterwards, this tells how far the home came.</summary>
public sealed class HomeAttempt(TimeProvider time)
{
    /// <summary>Carries <see cref="Id"/> to the home.</summary>
    public const string Header = "x-mesh-door-id";

    private readonly long _began = time.GetTimestamp();

    /// <inheritdoc cref="RequestRecord.DoorId"/>
    public string Id { get; } = $"{Guid.NewGuid():n}";

    /// <summary>The home's <c>x-request-id</c>, once the client has it.</summary>
    public string? RequestId { get; set; }

    public TimeSpan Elapsed => time.GetElapsedTime(_began);

    /// <summary>When the home's first and last events came. Zero: none did.</summary>
    public TimeSpan FirstEvent { get; private set; }

    /// <inheritdoc cref="FirstEvent"/>
    public TimeSpan LastEvent { get; private set; }

    public void OnEvents()
    {
        LastEvent = Elapsed;
        if (FirstEvent == default)
            FirstEvent = LastEvent;
    }
}
