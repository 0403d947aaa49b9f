using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Testing;

namespace Router.Api.Tests.Racing;

/// <summary>A replica that writes its script, whatever it is asked. It stands behind the real token loop.</summary>
internal sealed class Thinker(string name) : IExpertChannel
{
    private static readonly int End = ScriptedWorkers.Tokenizer.EndTokens.First();

    /// <summary>Where each open session's answer begins.</summary>
    private readonly ConcurrentDictionary<SessionId, int> _starts = [];
    private int _asked;

    public ExpertId Expert { get; } = ExpertId.Parse(name);

    public int[] Script { get; set; } = [];

    /// <summary>Awaited before the token of that number, from 0.</summary>
    public Func<int, CancellationToken, Task>? Before { get; set; }

    public int Sessions => _starts.Count;

    /// <summary>Sessions so far.</summary>
    public int Asked => _asked;

    public static int[] TokensOf(string text) => ScriptedWorkers.Tokenizer.Encode(text, addSpecial: false, parseSpecial: false);

    public static Task ForEver(CancellationToken cancellationToken) => Task.Delay(Timeout.Infinite, cancellationToken);

    /// <param name="stall">It never writes the token of this number.</param>
    public void Say(string text, int stall = -1) => (Script, Before) = (TokensOf(text), (n, stop) => n == stall ? ForEver(stop) : Task.CompletedTask);

    public async ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
    {
        var (end, script) = (request.Position + request.TokenCount, Script);
        // A session that comes from another replica brings the start of its answer.
        if (!_starts.ContainsKey(request.Session) && _starts.TryAdd(request.Session, StartIn(request.Tokens, script)))
        {
            Interlocked.Increment(ref _asked);
            Signals.Raise();
        }
        var written = end - _starts.GetValueOrDefault(request.Session, end);
        await (Before?.Invoke(written - request.Drafts, cancellationToken) ?? Task.CompletedTask);
        reply.Reset(request.Session, request.Turn);
        for (var i = request.Position == 0 && request.Scores == request.TokenCount ? 1 : 0; i < request.Scores; i++)
            reply.AddScore(-1);
        for (var n = written - request.Drafts; n <= written; n++)
            reply.AddDistribution().Add(n < script.Length ? script[n] : End, 0);
    }

    public void Release(SessionId session)
    {
        _starts.TryRemove(session, out _);
        Signals.Raise();
    }

    private static int StartIn(ReadOnlySpan<int> text, int[] script)
    {
        var written = Math.Min(script.Length, text.Length);
        while (written > 0 && !text.EndsWith(script.AsSpan(0, written)))
            written--;
        return text.Length - written;
    }
}
