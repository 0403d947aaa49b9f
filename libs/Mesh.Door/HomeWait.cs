using System.Net;
using Mesh.Contracts.Requests;

namespace Mesh.Door;

/// <summary>One request's wait for the home. It may be silent for any time, as long as the home shows other signs of life.</summary>
/// <param name="sent">Its address names the gateway that has it now.</param>
/// <param name="canAnswer">Whether this machine could answer instead.</param>
internal sealed class HomeWait(HomeWatch home, HttpRequestMessage sent, Func<bool> canAnswer, CancellationToken cancellationToken)
{
    /// <summary>After so many silent ticks it probes, gives up for a local answer, and gives up for an error.</summary>
    private const int ProbeTicks = 2, ProbeAllTicks = 4, AloneTicks = 9, MaxTicks = 30;

    /// <summary>Ticks are counted instead of time, so a pause of this machine is not blamed on the home.</summary>
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(250);

    private int _silent;

    /// <summary>The home has answered the check with 403.</summary>
    public bool IsRefused { get; private set; }

    /// <exception cref="HttpRequestException">The home or this request's gateway is silent. The caller cancels the work.</exception>
    public async Task<T> ForAsync<T>(Task<T> work)
    {
        var (signs, own, ownSilent) = (home.Signs, OwnSigns(), 0);
        while (!await EndsInTickAsync(work))
        {
            (_silent, signs) = home.Signs == signs ? (_silent + 1, signs) : (0, home.Signs);
            (ownSilent, own) = OwnSigns() == own ? (ownSilent + 1, own) : (0, OwnSigns());
            if (_silent >= MaxTicks || (_silent >= AloneTicks && canAnswer()))
                throw new HttpRequestException(HttpRequestError.ConnectionError, "The home is silent.");
            if (ownSilent >= MaxTicks)
                throw new HttpRequestException("The gateway is silent.");
            if (ownSilent >= ProbeTicks)
                home.Probe(ownSilent >= ProbeAllTicks ? null : sent.RequestUri);
        }
        var result = await work;
        _silent = 0;
        return result;
    }

    /// <summary>New bytes of an answer spare other requests their probes.</summary>
    public void OnBytes() => home.OnSign(sent.RequestUri!);

    /// <summary>Decides after a failure. A home that lives may have cut the connection on purpose, for a revocation or a halt.</summary>
    public async Task<bool> IsLostAsync(Exception? fault, string? code = null)
    {
        var isCertain = fault is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError } || code == ApiErrors.ShuttingDown;
        if (!isCertain && await CheckAsync() is { } status)
        {
            IsRefused = status == HttpStatusCode.Forbidden;
            return false;
        }
        home.SetLost(true);
        return true;
    }

    private async Task<HttpStatusCode?> CheckAsync()
    {
        try
        {
            return await ForAsync(home.AskAllAsync());
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    private (Uri Gateway, long Signs) OwnSigns() => (sent.RequestUri!, home.SignsOf(sent.RequestUri!));

    private async ValueTask<bool> EndsInTickAsync(Task work)
    {
        await work.WaitAsync(Tick, home.Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        return work.IsCompleted;
    }
}
