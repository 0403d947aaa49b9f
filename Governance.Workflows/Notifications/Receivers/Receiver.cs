using System.Security.Cryptography;
using System.Text;
using Governance.Workflows.Notifications.Messages;
using Mesh.Contracts.Timing;

namespace Governance.Workflows.Notifications.Receivers;

internal enum AttemptResult
{
    Delivered,

    /// <summary>The receiver is away or busy. That says nothing about the message.</summary>
    Unavailable,

    /// <summary>The message itself may be the cause.</summary>
    Refused,

    /// <summary>As <see cref="Refused"/>, but the message may have arrived.</summary>
    TimedOut,

    /// <summary>The receiver wants no more messages.</summary>
    Gone,
}

/// <param name="Cause">Of a failure, for people. It never holds an address or a secret.</param>
/// <param name="RetryAfter">How long the receiver asks to be left alone.</param>
internal sealed record Attempt(AttemptResult Result, string? Cause = null, TimeSpan? RetryAfter = null);

/// <summary>Where messages go.</summary>
/// <param name="name">For people, such as <c>slack</c> or <c>slack-2</c>.</param>
/// <param name="identity">Its form and address. With another one, it is a new receiver.</param>
internal abstract class Receiver(string name, string identity, TimeProvider time)
{
    public static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(15);

    public string Name => name;

    /// <summary>Names its stored state.</summary>
    public string Key { get; } = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(identity)))[..16];

    protected TimeProvider Time => time;

    /// <exception cref="OperationCanceledException">The caller gave up.</exception>
    public async Task<Attempt> SendAsync(Notice notice, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(AttemptTimeout, time, cancellationToken);
        try
        {
            return await TryAsync(notice, deadline.Token);
        }
        catch (OperationCanceledException) when (deadline.HasPassed)
        {
            return new(AttemptResult.TimedOut, $"It did not answer within {AttemptTimeout.TotalSeconds:0} s.");
        }
    }

    protected abstract Task<Attempt> TryAsync(Notice notice, CancellationToken cancellationToken);
}
