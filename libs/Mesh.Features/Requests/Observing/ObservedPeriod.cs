using System.Security.Cryptography;
using Mesh.Store.Settings;
using Microsoft.Extensions.Options;

namespace Mesh.Features.Requests.Observing;

/// <summary>The time that observations cover: <see cref="RouterOptions.ObservationWindow"/>, but none before the router's start.</summary>
public sealed class ObservedPeriod(IOptions<RouterOptions> options, TimeProvider time)
{
    private const int Parts = 12;

    private readonly DateTimeOffset _started = time.GetUtcNow();

    public string Run { get; } = RandomNumberGenerator.GetHexString(16, lowercase: true);

    public TimeSpan Length => options.Value.ObservationWindow;

    public DateTimeOffset Now => time.GetUtcNow();

    public DateTimeOffset From => Now - Length is var from && from > _started ? from : _started;

    /// <summary>Whether the moment is so recent that it shares a bounded list's room with the present one.</summary>
    public bool IsCurrent(DateTimeOffset moment) => Now - moment < Length / Parts;
}
