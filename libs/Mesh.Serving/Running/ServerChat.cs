using Mesh.Chat;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Servers;
using Mesh.Pools.Servers;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Mesh.Templates;

namespace Mesh.Serving.Running;

/// <summary>
/// Has one server answer a conversation, whole or after the first step of <see cref="Truncation"/> that leaves the answer room. The planner
/// cannot choose that step: each server has its own context, and none may get a text before the filters have passed it.
/// </summary>
internal sealed class ServerChat(AnswerInput.Chat chat, CompletionSettings settings, ServerRequest asked, ServerAttempt attempt)
{
    /// <summary>An estimate is taken to be right within this factor.</summary>
    private const long MaxError = 4;

    private const int MaxCounts = 32, TemplateTokens = 256;

    private readonly ServerTemplate _template = new(asked, attempt);
    private readonly int _tools = asked.Tools.Sum(ServerRequests.Estimate);
    private readonly int _system = chat.Turns.TakeWhile(turn => turn.Role == "system").Sum(ServerRequests.Estimate);

    /// <summary>The response names these memories, so a step that drops one is refused.</summary>
    public AddedTexts? Added { get; init; }

    /// <summary>Is told how many messages the server does not get.</summary>
    public required CompletionChoice Choice { get; init; }

    /// <param name="rest">Adds what another server has already written.</param>
    public async IAsyncEnumerable<ServerEvent> AnswerAsync(Func<ServerRequest, ServerRequest> rest)
    {
        var window = Math.Max(attempt.Listed.ContextLength, settings.ContextLength ?? 0);
        var turns = chat.Truncates && window > 0 ? await ShortenAsync(window) : chat.Turns;
        await using var events = await OpenAsync(turns, rest, MaxCounts);
        do
            yield return events.Current;
        while (await events.MoveNextAsync());
    }

    /// <returns>The events, at their first.</returns>
    private async Task<IAsyncEnumerator<ServerEvent>> OpenAsync(IReadOnlyList<ChatTurn> turns, Func<ServerRequest, ServerRequest> rest, int tries)
    {
        if (turns != chat.Turns && Added?.Texts.All(text => turns.Any(turn => turn.Content.Contains(text))) == false)
            throw ApiErrors.Invalid(chat.Field, "The memories do not fit the model's context.");
        try
        {
            // Before the server is asked, since a stream's headers may go out while it reads. A server that begins again has its own number.
            Choice.Loss = (Choice.TokenCount > 0 ? Choice.Loss : default).Max(new(chat.Turns.Count - turns.Count));
            return await _template.OfferAsync(turns, async request =>
            {
                // An iterator that has thrown or ended holds nothing to dispose.
                var events = attempt.Server.AnswerAsync(rest(request), attempt.Stopped).GetAsyncEnumerator(attempt.Stopped);
                return await events.MoveNextAsync() ? events : throw new ServerException("Its answer has no end.");
            });
        }
        // The window is unknown, or a long last turn leaves the answer only what is left.
        catch (ApiException refusal) when (refusal.Code == ApiErrors.TooLong && chat.Truncates && tries > 0
            && Steps(turns, Estimate(turns)).Select(step => step()).FirstOrDefault(one => one.Count < turns.Count) is { } shorter)
        {
            return await OpenAsync(shorter, rest, tries - 1);
        }
    }

    /// <summary>Counts the longest first. A server that reads a prompt to count it refuses those at no cost, and caches the last.</summary>
    private async Task<IReadOnlyList<ChatTurn>> ShortenAsync(int window)
    {
        if (await FitsAsync(chat.Turns, Truncation.LimitIn(window, settings.MaxTokens)))
            return chat.Turns;
        var room = Truncation.RoomIn(window, settings.MaxTokens);
        var steps = Steps(chat.Turns, room);
        // Halving skips those that are far too long.
        var first = 0;
        for (var stride = ChatMessages.MaxMessages; stride > 0; stride /= 2)
            if (first + stride < steps.Count && Estimate(steps[first + stride - 1]()) - _tools - _system > MaxError * FreeOf(room))
                first += stride;
        foreach (var step in steps.Skip(first).Take(MaxCounts).Union(steps.TakeLast(1)))
            if (step() is var turns && await FitsAsync(turns, room))
                return turns;
        return chat.Turns;
    }

    private async Task<bool> FitsAsync(IReadOnlyList<ChatTurn> turns, int room)
    {
        try
        {
            return MaxError * Estimate(turns) + TemplateTokens <= room || await _template.OfferAsync(turns, async request =>
            {
                // What was too long a turn ago still is. Reading it again would empty the server's cache.
                var prefixes = ServerRequests.PrefixesOf(request);
                if (attempt.Pace.CountedTokens(prefixes) > room)
                    return false;
                var tokens = await _template.CountAsync(request);
                if (tokens > room)
                    attempt.Pace.OnCounted(prefixes[^1], tokens);
                return tokens <= room;
            });
        }
        catch (ApiException refusal)
        {
            // The request itself will show whether another refusal matters.
            return refusal.Code != ApiErrors.TooLong;
        }
    }

    private int FreeOf(int room) => Math.Max(room - _tools - _system, room / 8);

    /// <summary>They are half as long as with a tokenizer, because numbers and code have far more tokens than estimated.</summary>
    private List<Func<IReadOnlyList<ChatTurn>>> Steps(IReadOnlyList<ChatTurn> turns, int room) =>
        Truncation.Steps(_system + FreeOf(room) / 2, turns, [.. turns.Select(turn => ServerRequests.Estimate(turn))]);

    private int Estimate(IReadOnlyList<ChatTurn> turns) => _tools + turns.Sum(ServerRequests.Estimate);
}
