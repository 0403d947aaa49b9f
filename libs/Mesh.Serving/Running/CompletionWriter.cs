using Mesh.Pools.Queueing;
using Mesh.Serving.Answers;

namespace Mesh.Serving.Running;

/// <summary>Has a source write the choices of an answer that has its places in the queue.</summary>
/// <param name="outlet">Null where the answer is sent whole.</param>
internal sealed class CompletionWriter(
    IAnswerSource source, Completion completion, QueueSlot slot, StreamOutlet? outlet, TimeProvider time, CancellationToken stopped)
{
    public Completion Completion => completion;

    public StreamOutlet? Outlet => outlet;

    /// <summary>Cancelled when the client leaves, the router stops or the mesh is halted.</summary>
    public CancellationToken Stopped => stopped;

    public ChoiceWriter For(Completion sample, CompletionChoice choice, IChoiceOutlet? to) => new(source, sample, choice, slot, to, time);

    public Task WriteWholeAsync() => WriteEachAsync((writer, token) => writer.WriteWholeAsync(completion.Run, token));

    /// <summary>As many choices at once as the queue has places.</summary>
    public async Task WriteEachAsync(Func<ChoiceWriter, CancellationToken, Task> write)
    {
        using var all = CancellationTokenSource.CreateLinkedTokenSource(stopped);
        foreach (var choices in completion.Choices.Chunk(completion.Run.Model.Pool.Queue.Limits.MaxConcurrent))
            await AllAsync([.. choices.Select(choice => write(For(completion, choice, outlet), all.Token))], all);
    }

    /// <summary>The first failure stops the rest, and is the one that counts.</summary>
    private static async Task AllAsync(List<Task> running, CancellationTokenSource stop)
    {
        while (running.Count > 0)
        {
            var ended = await Task.WhenAny(running);
            running.Remove(ended);
            if (ended.IsCompletedSuccessfully)
                continue;
            await stop.CancelAsync();
            await Task.WhenAll(running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await ended;
        }
    }
}
