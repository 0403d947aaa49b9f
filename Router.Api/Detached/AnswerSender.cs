using System.Buffers;
using System.Globalization;
using System.Runtime.CompilerServices;
using Mesh.Contracts.Requests;
using Mesh.Features.Detached;
using Mesh.Platform.Keys;
using Mesh.Store;
using Router.Api.Http.Security;
using Router.Api.Http.Sending;

namespace Router.Api.Detached;

/// <summary>The last event of an answer that could not write its own, in the words of its API.</summary>
/// <param name="number">Its place in the stream.</param>
internal delegate byte[] LastEvent(AnswerEnd end, int number);

/// <summary>Streams a detached answer to one reader, from this router's memory or from the store. A reader that leaves changes nothing.</summary>
internal sealed class AnswerSender(OwnAnswers own, AnswerStore store, AnswerBuffers buffers, IHostApplicationLifetime life, TimeProvider time)
{
    /// <summary>A reader that hears nothing for a few of these knows that the router is gone.</summary>
    public static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>The number of the first event that the query asks for.</summary>
    /// <exception cref="ApiException">400.</exception>
    public static int StartOf(HttpRequest request)
    {
        const string Name = "starting_after";
        if (request.Query[Name] is not { Count: > 0 } given)
            return 0;
        return int.TryParse(given, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var after) && after is >= -1 and < int.MaxValue
            ? after + 1
            : throw ApiErrors.Invalid(Name, $"Invalid '{Name}': expected the number of an event.");
    }

    /// <summary>To the client that has begun it. A door gets its marks, so that its machine can go on with the stream.</summary>
    public Task SendFirstAsync(HttpContext context, DetachedAnswer answer, LastEvent last)
    {
        var hasMarks = context.Request.Headers[DoorJournal.Header] == DoorJournal.Version && DoorRequests.MachineOf(context) is not null;
        if (hasMarks)
            context.Response.Headers[DoorJournal.Header] = DoorJournal.Version;
        return SendAsync(context, FollowAsync(answer, 0, withComments: true), 0, hasMarks, last);
    }

    /// <param name="start">The number of the first event to send.</param>
    public Task SendAsync(HttpContext context, string id, int start, LastEvent last)
    {
        var owners = Caller.Of(context).Ids;
        context.Response.Headers[DetachedAnswer.Header] = id;
        var pages = own.Find(id, owners) is { } answer ? FollowAsync(answer, start, withComments: false) : PollAsync(id, owners, start);
        return SendAsync(context, pages, start, hasMarks: false, last);
    }

    /// <param name="pages">An empty one before the end stands for a keep-alive.</param>
    private async Task SendAsync(HttpContext context, IAsyncEnumerable<EventPage> pages, int number, bool hasMarks, LastEvent last)
    {
        using var buffer = buffers.Bounded(new HttpChannel(context), EventStream.ContentType, CancellationToken.None);
        var (sending, writer, hasEnded, isBound) = (buffer.SendAsync(), buffer.Writer, false, false);
        try
        {
            await foreach (var page in pages.WithCancellation(buffer.ReaderGone))
            {
                foreach (var text in page.Events)
                {
                    writer.Write(text);
                    number += text[0] == ':' ? 0 : 1;
                    isBound |= text.AsSpan().StartsWith(DoorJournal.MarkPrefix) && text.AsSpan(DoorJournal.MarkPrefix.Length).StartsWith(DoorJournal.BoundMark);
                }
                if (page.End is { Error: not null } end)
                    writer.Write(last(end, number));
                else if (page is { Events: [], End: null })
                    WriteKeepAlive(writer, hasMarks, isBound);
                hasEnded = page.End is not null;
                if ((await writer.FlushAsync(buffer.ReaderGone)).IsCompleted || hasEnded)
                    break;
            }
        }
        catch (Exception fault) when (fault is StateStoreException ? context.Response.HasStarted : buffer.ReaderGone.IsCancellationRequested)
        {
            // The connection is cut below.
        }
        finally
        {
            await writer.CompleteAsync();
            await sending;
        }
        // A clean end would look like the answer's. The client asks again, maybe at another router.
        if (!hasEnded)
            context.Abort();
        else if (!context.Response.HasStarted)
            context.Response.ContentType = EventStream.ContentType;
    }

    /// <summary>A door passes on only what a mark follows.</summary>
    private static void WriteKeepAlive(IBufferWriter<byte> writer, bool hasMarks, bool isBound)
    {
        writer.Write(": keep-alive\n\n"u8);
        if (hasMarks)
            writer.Write([.. DoorJournal.MarkPrefix, .. isBound ? DoorJournal.BoundMark : "{}"u8, .. "\n\n"u8]);
    }

    private async IAsyncEnumerable<EventPage> FollowAsync(
        DetachedAnswer answer, int start, bool withComments, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        for (long? sentAt = null; ;)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var page = answer.Read(start, withComments);
            start += page.Events.Count;
            if (IsDue(page, sentAt))
            {
                yield return page;
                sentAt = time.GetTimestamp();
            }
            await answer.WaitAsync(start, withComments).WaitAsync(KeepAliveInterval / 4, time, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Ends early when this router stops, since the answer is another's.</summary>
    private async IAsyncEnumerable<EventPage> PollAsync(
        string id, IReadOnlyList<string> owners, int start, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        long? sentAt = null;
        do
        {
            var page = await store.ReadAsync(id, owners, start, cancellationToken) ?? new([], AnswerEnd.Cancelled);
            start += page.Events.Count;
            if (IsDue(page, sentAt))
            {
                yield return page;
                sentAt = time.GetTimestamp();
            }
            if (page.Events.Count == 0)
                await Task.Delay(PollInterval, time, cancellationToken);
        }
        while (!life.ApplicationStopping.IsCancellationRequested);
    }

    private bool IsDue(EventPage page, long? sentAt) =>
        page.Events.Count > 0 || page.End is not null || sentAt is not { } at || time.GetElapsedTime(at) >= KeepAliveInterval;
}
