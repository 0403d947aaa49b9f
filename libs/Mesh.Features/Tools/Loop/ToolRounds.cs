using System.Text.Json;
using Mesh.Chat.Tools;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.TokenLoop;
using Mesh.Serving.Answers;
using Mesh.Serving.Hosted;
using Mesh.Serving.Requests;
using Mesh.Templates;

namespace Mesh.Features.Tools.Loop;

/// <summary>The rounds of one request: the model answers, its calls run, and it reads their results behind the same conversation.</summary>
/// <param name="approvable">The tools whose approved calls run. It has more than <paramref name="menu"/> where <c>tool_choice</c> narrows that.</param>
public sealed class ToolRounds(
    AnswerRequest request, ToolMenu menu, ToolMenu approvable, ContextRoom room, CallRunner calls, FileSearch? files, RoundSink sink,
    Func<AnswerRequest, Task> ask)
{
    public const int MaxRounds = 10;
    private const int QuestionLength = 300;

    private readonly HostedRequest _hosted = request.Hosted!;
    private readonly AnswerInput.Chat _chat = (AnswerInput.Chat)request.Input;
    private readonly List<ChatTurn> _turns = [.. ((AnswerInput.Chat)request.Input).Turns];
    private readonly List<RequestPart> _parts = [.. request.Parts];
    private readonly Tool[] _tools = [.. request.Settings.Form.Tools?.Tools ?? [], .. menu.Tools];

    private bool IsForSearch => _tools is [{ IsHosted: true, Name: SearchChoice.Name or FileResults.Name }];

    /// <summary>Ends with an answer, with a call for the client, or with a call that needs approval.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        TellOfFailedServers();
        calls.NoteNumbers(_turns);
        var carried = files is null ? [] : await files.TrimAsync(_turns, room, cancellationToken);
        if (request.Settings.Kind == RequestKind.ReadAhead)
        {
            await ask(RoundOf(mustCall: _hosted.MustCall || IsForSearch, isLast: false));
            return;
        }
        if (carried.Count > 0)
            await sink.WriteAsync(new AnswerEvent.Carried(carried), cancellationToken);
        await FollowApprovalsAsync(cancellationToken);
        if (room.IsUntrained && menu.Tools.Count > 0 && !IsForSearch)
            menu.Warnings.Add($"The model '{request.Settings.Model}' was not trained to call tools. It may ignore them, or call them wrongly.");
        for (var round = 1; ; round++)
        {
            var isLast = round > MaxRounds || calls.IsSpent;
            if (isLast && menu.Tools.Count > 0)
                menu.Warnings.Add("The model had to answer, because it had reached a limit of rounds, calls or time.");
            var isOpening = round == 1 && !isLast && _turns[^1].Role != "tool";
            var searchesFirst = isOpening && files is not null && !room.KnowsCalls;
            // Small models write poor queries, so the search that they must make also takes the user's question.
            var questions = searchesFirst || (isOpening && files is not null && IsForSearch) ? FileSearch.QuestionsIn(_turns) : [];
            var (turn, forClient) = searchesFirst ? (SearchFor(FileResults.Name, questions.FirstOrDefault("")), false)
                : await AskAsync(isOpening, isLast, cancellationToken);
            if (isLast || turn.Calls.Count == 0)
                return;
            _turns.Add(turn);
            calls.NoteNumbers([turn]);
            _parts.AddRange(RequestPart.Of(turn, default));
            var ended = new List<HostedCall>();
            foreach (var call in turn.Calls)
            {
                var made = menu.Resolve(new(call.Id, round, call.Name, call.Arguments));
                if (made.IsFileSearch || searchesFirst)
                    made = made with { IsFileSearch = true, Queries = [.. questions.Prepend(made.Query).Except([""])] };
                ended.Add(await calls.RunAsync(made, turn.Calls.Count - ended.Count, cancellationToken));
                Insert(_turns.Count, ended[^1]);
            }
            if (forClient || ended.Exists(call => call.Status == CallStatus.Waiting) || HasFailedToSearch(ended))
                return;
        }
    }

    private bool HasFailedToSearch(List<HostedCall> ended) =>
        IsForSearch && _hosted.Search is { EndsOnFailure: true } && !calls.HasFoundSources
            && ended.TrueForAll(call => call.Status == CallStatus.Failed)
        && (sink.Ended is not null ? true : throw new ApiException(ErrorKind.Unavailable, ended[0].Output!, code: "search_failed"));

    /// <summary>Otherwise the model would make up what the tools that it lacks might have said.</summary>
    private void TellOfFailedServers()
    {
        if (menu.Lists.Where(list => list.Error is not null).Select(list => list.Server).ToList() is not [_, ..] failed)
            return;
        var note = $"Error: these tool servers do not answer, so their tools cannot be used now: {string.Join(", ", failed)}.";
        if (_turns[0].Role == "system")
            _turns[0] = _turns[0] with { Content = $"{_turns[0].Content}\n\n{note}" };
        else
            _turns.Insert(0, new("system", note));
    }

    private async Task FollowApprovalsAsync(CancellationToken cancellationToken)
    {
        var answered = _turns.Select(turn => turn.CallId).ToHashSet();
        var open = _turns.SelectMany(turn => turn.Calls.Select(call => (Turn: turn, Call: call)))
            .Where(one => (_hosted.Approvals.ContainsKey(one.Call.Id) || menu.Has(one.Call.Name)) && answered.Add(one.Call.Id)).ToList();
        if (open.Count == 0)
            return;
        if (open.Count > CallRunner.MaxCalls)
            throw ApiErrors.Invalid(_chat.Field, $"Invalid '{_chat.Field}': more than {CallRunner.MaxCalls} calls have no result.", "array_above_max_length");
        await sink.WriteAsync(new AnswerEvent.Loading(), cancellationToken);
        room.Used = room.Count(_tools) + room.Count(_turns);
        foreach (var (i, (turn, call)) in open.Index())
        {
            var ended = await calls.AnswerAsync(approvable.Resolve(new(call.Id, 0, call.Name, call.Arguments)), open.Count - i, cancellationToken);
            if (ended is { Status: CallStatus.Failed, Server: null, IsSearch: false })
                menu.Warnings.Add($"The approved call of {call.Name} was not run, because the request's tools do not have it, or its server does not answer.");
            var later = turn.Calls.SkipWhile(one => one.Id != call.Id).Select(one => one.Id).ToList();
            var behind = _turns.FindIndex(_turns.FindIndex(one => ReferenceEquals(one, turn)) + 1, one => one.Role != "tool" || later.Contains(one.CallId!));
            Insert(behind < 0 ? _turns.Count : behind, ended);
        }
    }

    private void Insert(int place, HostedCall call)
    {
        if (call.Output is null)
            return;
        _turns.Insert(place, new("tool", call.Output) { CallId = call.Id, Images = call.Images });
        // Even an empty result comes from outside.
        _parts.Add(RequestPart.Of(PartSource.Outside, call.Output));
    }

    /// <returns>The model's turn with its calls of the mesh's tools, and whether it has also called one of the client's.</returns>
    private async Task<(ChatTurn Turn, bool ForClient)> AskAsync(bool isOpening, bool isLast, CancellationToken cancellationToken)
    {
        // A small model that may choose often skips the search, and makes up what it would have found.
        var mustCall = isOpening && (_hosted.MustCall || IsForSearch);
        try
        {
            await ask(RoundOf(mustCall, isLast));
        }
        catch (ApiException refused) when (refused.Parameter == "tool_choice" && mustCall && IsForSearch)
        {
            // Some servers cannot force a call. Then the question is the query.
            return (SearchFor(_tools[0].Name, string.Concat(_turns[^1].Words.Trim().EnumerateRunes().TakeLast(QuestionLength))), false);
        }
        catch (ApiException refused) when (refused.Overflow is { } overflow && room.Count(menu.Tools) is var size
            && 2 * size > overflow.Limit && overflow.Tokens - size < overflow.Limit)
        {
            var message = $"The descriptions of the {menu.Tools.Count} tools do not fit. They take about {size} tokens, and the model's context has "
                + $"{overflow.Limit}. Choose fewer tools, or a model with a longer context.";
            throw new ApiException(refused.Kind, message, "tools", refused.Code) { Overflow = overflow };
        }
        var (completion, choice) = (sink.Ended!, sink.Ended!.Choices[0]);
        room.Used = completion.PromptTokens + completion.CompletionTokens;
        // The last call of an answer that was cut off is not whole, and there is no room to go on.
        ChatCall[] own = choice.Finish != FinishReason.Stop || isLast ? []
            : [.. choice.Calls.Where(call => call.IsHosted).Select(call => new ChatCall(call.Id, call.Name, call.WholeArguments))];
        if (own.Length > 0)
            await sink.WriteAsync(new AnswerEvent.RoundEnded(choice), cancellationToken);
        return (sink.Said with { Calls = own }, own.Length < choice.Calls.Count);
    }

    /// <summary>The turn of a model that has not been asked. No answer has told how long the conversation is, so that is counted.</summary>
    private ChatTurn SearchFor(string tool, string query)
    {
        room.Used = room.Count(_tools) + room.Count(PassagePrompt.Arrange(_turns, room.KnowsCalls));
        return new("assistant", "") { Calls = [new(ToolCall.NewId(), tool, JsonSerializer.Serialize(new { query }, EarlierCall.Readable))] };
    }

    /// <summary>Every round tells of the same tools, so its prompt begins with that of the round before.</summary>
    private AnswerRequest RoundOf(bool mustCall, bool isLast)
    {
        var (settings, earlier) = (request.Settings, sink.Ended);
        var tools = _tools.Length == 0 ? null : menu.Tools.Count == 0 ? settings.Form.Tools
            : new(_tools, mustCall ? ToolMode.Required : ToolMode.Auto, _hosted.Parallel && !(mustCall && IsForSearch));
        var form = settings.Form with { Tools = tools };
        return request with
        {
            Id = earlier?.Id ?? request.Id,
            Input = _chat with { Turns = [.. _turns] },
            Parts = [.. _parts],
            Round = new(earlier?.Created, earlier?.Usage ?? default),
            Settings = settings with
            {
                Form = isLast && menu.Tools.Count > 0 ? form.WithoutCalls() : form,
                MaxTokens = settings.MaxTokens is { } most ? Math.Max(1, most - (earlier?.Usage.Completion ?? 0)) : null,
                // A call that has run cannot be taken back.
                Events = false,
            },
        };
    }
}
