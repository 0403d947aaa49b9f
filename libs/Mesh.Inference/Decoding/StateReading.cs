using Mesh.Contracts.Steps;

namespace Mesh.Inference.Decoding;

/// <param name="Bytes">As llama_state_seq_get_data wrote them.</param>
/// <param name="Tokens">By position.</param>
internal sealed record SequenceState(byte[] Bytes, int[] Tokens);

/// <summary>Copies a session's state between two decodes: only the decode thread may look into the cache.</summary>
internal sealed class StateReading(SessionId session)
{
    private readonly TaskCompletionSource<SequenceState?> _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Null: the expert holds nothing of the session, or is stopping.</summary>
    public Task<SequenceState?> Done => _done.Task;

    public void Run(DecodeContext context, SequenceTable sequences)
    {
        try
        {
            _done.SetResult(sequences.Look(session) is { Length: > 0 } sequence ? new(context.State(sequence.Id), sequence.Tokens.ToArray()) : null);
        }
        catch (Exception fault)
        {
            _done.SetException(fault);
        }
    }

    public void Refuse() => _done.TrySetResult(null);
}
