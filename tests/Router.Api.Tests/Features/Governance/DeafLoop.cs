using System.Runtime.CompilerServices;
using Mesh.Ensemble.TokenLoop;
using Mesh.Testing;

namespace Router.Api.Tests.Features.Governance;

/// <summary>A token loop that goes on for ever whatever it is told; after the halt it says another word.</summary>
internal sealed class DeafLoop : ITokenLoop
{
    public const string After = "WORD AFTER THE HALT";
    private static readonly int[] Before = ScriptedWorkers.Tokenizer.Encode("before "), Later = ScriptedWorkers.Tokenizer.Encode(After + " ");
    private int _running;
    private long _given;

    public bool IsHalted { get; set; }

    /// <summary>Between words: as many streams as these leave the processor to those who read them.</summary>
    public TimeSpan Pause { get; init; } = TimeSpan.FromMilliseconds(50);

    public int Running => Volatile.Read(ref _running);
    public long Given => Interlocked.Read(ref _given);

    public async IAsyncEnumerable<TokenEvent> RunAsync(GenerationRequest request, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        Interlocked.Increment(ref _running);
        Signals.Raise();
        try
        {
            while (true)
            {
                foreach (var token in IsHalted ? Later : Before)
                {
                    Interlocked.Increment(ref _given);
                    yield return new(token, -1, FinishReason.None, request.TopLogProbabilities > 0 ? [new(token, -1)] : null);
                }
                if (Pause == TimeSpan.Zero)
                    await Task.Yield();
                else
                    await Task.Delay(Pause, CancellationToken.None);
            }
        }
        finally
        {
            Interlocked.Decrement(ref _running);
            Signals.Raise();
        }
    }
}
