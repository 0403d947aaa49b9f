using Mesh.Contracts.Requests;
using Mesh.Features.Detached;
using Mesh.Governance.Http.Doors;
using Mesh.Platform.Keys;
using Mesh.Store;
using Router.Api.Http.Security;

namespace Router.Api.Detached;

/// <summary>Finds, cancels and deletes a caller's answers, whichever router writes them. Calls throw <see cref="StateStoreException"/>.</summary>
internal sealed class DetachedAnswers(OwnAnswers own, AnswerStore store, TimeProvider time)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100), CancelTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Null: there is none, or it is another user's.</summary>
    /// <exception cref="ApiException">503: only the home of this machine can know, and it is out of reach.</exception>
    public async Task<AnswerState?> FindAsync(HttpContext context, string id)
    {
        var owners = Caller.Of(context).Ids;
        var state = own.Find(id, owners)?.State ?? await store.FindAsync(id, owners, context.RequestAborted);
        return state is null && context.Features.Get<OwnDoorRequest>() is { IsAlone: true }
            ? throw new ApiException(ErrorKind.Unavailable, "The mesh cannot be reached from this machine.", code: DoorErrors.Unreachable)
            {
                RetryAfter = TimeSpan.FromSeconds(2),
            }
            : state;
    }

    /// <summary>Null: it has no event of that number, or is gone.</summary>
    public async Task<byte[]?> ReadEventAsync(HttpContext context, string id, int number)
    {
        var owners = Caller.Of(context).Ids;
        var page = own.Find(id, owners)?.Read(number) ?? await store.ReadAsync(id, owners, number, context.RequestAborted);
        return page?.Events is [var first, ..] ? first : null;
    }

    /// <returns>Its state afterwards: it may have ended otherwise first. Null as in <see cref="FindAsync"/>.</returns>
    public async Task<AnswerState?> CancelAsync(HttpContext context, string id)
    {
        var (state, aborted) = (await FindAsync(context, id), context.RequestAborted);
        if (state is not { End: null })
            return state;
        var local = own.Find(id, Caller.Of(context).Ids);
        if (local is null)
            await store.AskToCancelAsync(id, aborted);
        local?.Stop(AnswerEnd.Cancelled);
        // Its router decides, since it may be storing the whole answer just now. Only a silent one is overruled.
        for (var since = time.GetTimestamp(); (state = await FindAsync(context, id)) is { End: null }; await Task.Delay(PollInterval, time, aborted))
            if (time.GetElapsedTime(since) > CancelTimeout)
            {
                await store.EndAsync(id, AnswerEnd.Cancelled, aborted);
                return await FindAsync(context, id);
            }
        // So that the other routers say the same.
        if (local is not null && !own.IsFailing)
            await own.FlushAsync(aborted);
        return state;
    }

    /// <summary>Cancels it first.</summary>
    /// <returns>False as null in <see cref="FindAsync"/>.</returns>
    public async Task<bool> DeleteAsync(HttpContext context, string id)
    {
        if (await CancelAsync(context, id) is null)
            return false;
        if (own.Find(id, Caller.Of(context).Ids) is { } local)
        {
            own.Drop(local);
            await own.FlushAsync(context.RequestAborted);
        }
        await store.DeleteAsync(id, context.RequestAborted);
        return true;
    }
}
