using Mesh.Chat;
using Mesh.Contracts.Requests;
using Mesh.Memory.Subjects;
using Mesh.Tool.Chat;

namespace Mesh.Tool.Conversations;

/// <summary>Asks a model and writes its answers to standard output, and notes about them to standard error.</summary>
/// <param name="settings">Of every request.</param>
internal sealed class ChatSession(Terminal terminal, ChatModel model, ChatRequest settings, Conversation conversation, ToolChoice tools, bool showsReasoning)
{
    private static readonly TimeSpan LoadingInterval = TimeSpan.FromMilliseconds(500);

    private UsedMemory[] _used = [];
    private FallbackReport? _fallback;
    private bool _hasCheckedGpu;
    private int? _contextTokens;

    public CallView Calls { get; } = new(terminal, tools);

    /// <summary>Gets the embedding model that the router suggests after a correction, or null.</summary>
    public required Func<string?, CancellationToken, Task> OfferEmbedderAsync { get; init; }

    /// <summary>For the questions that follow.</summary>
    public void Think(Thinking thinking) => settings = settings.With(thinking);

    /// <summary>The last answer had reasoning, or was told to have none. The model has cached it in a form that the next prompt lacks.</summary>
    public bool IsCacheStale { get; private set; }

    /// <summary>Has the model read the conversation and the images of a question that is still being typed. It never fails.</summary>
    public async Task ReadAheadAsync(IReadOnlyList<byte[]> images, CancellationToken cancellationToken)
    {
        IsCacheStale = false;
        var request = tools.ApplyTo(settings) with { Messages = conversation.With(new("user", "") { Images = images }), Mesh = new(ReadAhead: true) };
        try
        {
            await model.AnswerAsync(request, cancellationToken).CountAsync(cancellationToken);
        }
        catch (Exception fault) when (fault is OperationCanceledException or ToolException)
        {
            // The question will say itself what is wrong.
        }
    }

    /// <summary>Attaches the image files that the user's own words name, and says what became of each.</summary>
    public async Task AttachNamedAsync(string typed, Attachments attachments, CancellationToken cancellationToken)
    {
        var paths = NamedImages.In(typed, Environment.GetFolderPath(Environment.SpecialFolder.UserProfile));
        if (paths.Count > 0 && !await model.SeesAsync(cancellationToken))
        {
            if (paths.Find(File.Exists) is { } unseen)
                Note($"{model.Name} cannot see images, so {unseen} is not attached. Image paths and --image need a vision model.");
            return;
        }
        foreach (var path in paths)
            try
            {
                attachments.AddOnce(path);
                Note($"Attached image {path}.");
            }
            catch (ToolException fault)
            {
                // The question may be about the file, and not about its picture.
                Note($"An image is not attached. {fault.Message}");
            }
    }

    /// <summary>An answer that was stopped or broke off is remembered as far as it came.</summary>
    /// <exception cref="ToolException">There is no answer, or not all of it.</exception>
    public async Task AskAsync(Message question, CancellationToken cancellationToken)
    {
        var writer = new AnswerWriter(terminal.Out.Profile.Out.Writer, showsReasoning, terminal.Out.Profile.Capabilities.Ansi);
        var rounds = new Rounds();
        string? finish = null;
        (_used, _fallback) = ([], null);
        conversation.LastQuestion = question;
        try
        {
            MakeRoomForImages(question);
            await MakeRoomAsync(question, cancellationToken);
            finish = await AnswerAsync(question, rounds, writer, cancellationToken);
        }
        finally
        {
            if (finish is not null || writer.HasBegun)
                writer.End();
            if (rounds.Closed is [_, ..] answer)
                conversation.Add(question, answer);
            Calls.End();
        }
        if (_fallback is { } fallback)
            Note($"{fallback.Leader} was not available, so {fallback.Model} answered.");
        if (_used.Length > 0)
            terminal.Say($"[dim]From memory: {string.Join(", ", _used.Select(memory => memory.Id))}[/]");
        if (finish == "length")
            Note($"The answer was cut off: it reached {(settings.MaxTokens is { } most ? $"--max-tokens {most} or " : "")}the end of the context window.");
    }

    /// <summary>Has the mesh remember the right answer to the last question.</summary>
    public async Task CorrectAsync(string correction, CancellationToken cancellationToken)
    {
        if (conversation.LastQuestion is not { } question || correction.Length == 0)
            throw ToolException.Usage("After a wrong answer, type the right one: /correct TEXT.");
        if (question.Images.Count > 0)
            throw ToolException.Usage("A question with images cannot be remembered.");
        var earlier = conversation.With(question).TakeWhile(message => !ReferenceEquals(message, question))
            .Where(message => message is { Role: "user" or "assistant", Calls: [] });
        var standalone = new StandaloneQuestion(question.Content, earlier.Select(message => (message.Role == "user", message.Content)))
            .ToStore(correction, _used.FirstOrDefault()?.Question);
        var memory = await model.Memories.AddAsync(new(standalone, correction), cancellationToken);
        conversation.Correct(correction);
        Note($"Remembered as {memory.Id}{(standalone == question.Content ? "." : $", for the question: {standalone}")}");
        await OfferEmbedderAsync(memory.SuggestedEmbedder, cancellationToken);
    }

    private void TakeNotes(ChunkMesh notes)
    {
        (_used, _fallback, _contextTokens) = (notes.Memories ?? _used, notes.Fallback ?? _fallback, notes.ContextTokens ?? _contextTokens);
        Calls.Warn(notes.ToolWarnings ?? []);
    }

    private void MakeRoomForImages(Message question)
    {
        var dropped = 0;
        for (; !Attachments.Fit([.. conversation.With(question).SelectMany(message => message.Images)]); dropped++)
            conversation.DropOldest();
        if (dropped > 0)
            Note($"{Attachments.Limit} Dropped the oldest {(dropped == 1 ? "turn" : $"{dropped} turns")}.");
    }

    private async Task MakeRoomAsync(Message question, CancellationToken cancellationToken)
    {
        if (conversation.IsEmpty || await model.ContextLengthAsync(cancellationToken) is not { } context)
            return;
        var (limit, room, dropped) = (Truncation.LimitIn(context, settings.MaxTokens), Truncation.RoomIn(context, settings.MaxTokens), 0);
        // The count leaves out the tools' descriptions, which the last answer's context had.
        if (!tools.IsEmpty && _contextTokens is { } used)
        {
            var uncounted = Math.Clamp(used - await model.CountAsync(conversation.Messages, cancellationToken), 0, room / 2);
            (limit, room) = (limit - uncounted, room - uncounted);
        }
        // A question that is too long by itself will be refused, and must not cost the conversation.
        if (await model.CountAsync(conversation.With(question), cancellationToken) <= limit || await model.CountAsync(conversation.Alone(question), cancellationToken) >= context)
            return;
        do
        {
            conversation.DropOldest();
            dropped++;
        }
        // More than is needed, so that the next prompts begin alike and come from the cache. The last turn stays if it fits.
        while (!conversation.IsEmpty && await model.CountAsync(conversation.With(question), cancellationToken) > (conversation.Count > 1 ? room * 3 / 4 : limit));
        Note($"The conversation is too long for the context window of {context} tokens. Dropped the oldest {(dropped == 1 ? "turn" : $"{dropped} turns")}.");
    }

    /// <summary>Each request after the first follows a decision of the user.</summary>
    /// <returns>Why the answer ended; null if nobody reads it any more.</returns>
    private async Task<string?> AnswerAsync(Message question, Rounds rounds, AnswerWriter writer, CancellationToken cancellationToken)
    {
        for (RequestMesh? decided = null; ;)
        {
            var request = tools.ApplyTo(settings) with { Messages = [.. conversation.With(question), .. rounds.SoFar], Mesh = decided };
            var finish = await StreamAsync(request, rounds, writer, cancellationToken);
            if (finish is null || rounds.Waiting is not [_, ..] waiting)
                return finish;
            decided = new(await Calls.AskAsync(waiting, cancellationToken));
            foreach (var call in waiting.Where(call => decided.Approvals![call.Id]))
                rounds.Approve(call);
        }
    }

    private async Task<string?> StreamAsync(ChatRequest request, Rounds rounds, AnswerWriter writer, CancellationToken cancellationToken)
    {
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        // Asked first, because a small model is loaded before a second look.
        var loading = await TellLoadingAsync(cancellationToken) ? Task.CompletedTask : WatchLoadingAsync(waiting.Token);
        try
        {
            var finish = "stop";
            var error = terminal.Error.Profile.Out;
            using var progress = new ProgressLine(error.Writer);
            await foreach (var chunk in model.AnswerAsync(request with { ReturnProgress = error.IsTerminal ? true : null }, cancellationToken))
            {
                if (chunk.Mesh is { } notes)
                    TakeNotes(notes);
                if (chunk.PromptProgress is { } read)
                    progress.Show(read);
                if (chunk.Mesh?.Call is { } call)
                {
                    if (writer.HasBegun)
                        writer.End();
                    Calls.Show(call, rounds.Add(call));
                }
                if (chunk.Choices is not [{ } choice, ..])
                    continue;
                Calls.Cite(choice.Delta?.Annotations ?? []);
                if (choice.Delta is { Content.Length: > 0 } or { ReasoningContent.Length: > 0 })
                {
                    await waiting.CancelAsync();
                    await loading;
                    await TellUnusedGpuAsync(cancellationToken);
                    IsCacheStale |= choice.Delta.ReasoningContent is { Length: > 0 } || settings.EnableThinking == false;
                    writer.Write(choice.Delta);
                    rounds.Add(choice.Delta);
                }
                if (terminal.Streams.IsOutputClosed)
                    return null;
                finish = choice.FinishReason ?? finish;
            }
            await TellUnusedGpuAsync(cancellationToken);
            return finish;
        }
        finally
        {
            await waiting.CancelAsync();
            await loading;
        }
    }

    private async Task WatchLoadingAsync(CancellationToken cancellationToken)
    {
        try
        {
            do
                await Task.Delay(LoadingInterval, terminal.Clock, cancellationToken);
            while (!await TellLoadingAsync(cancellationToken));
        }
        catch (Exception fault) when (fault is OperationCanceledException or ToolException)
        {
            // The answer has begun, or will say itself what is wrong.
        }
    }

    private async Task<bool> TellLoadingAsync(CancellationToken cancellationToken)
    {
        if (await model.LoadingAsync(cancellationToken) is not { } note)
            return false;
        Note(note);
        return true;
    }

    /// <summary>Also for a model that was loaded earlier: a mesh in the background told only its log.</summary>
    private async Task TellUnusedGpuAsync(CancellationToken cancellationToken)
    {
        if (_hasCheckedGpu)
            return;
        _hasCheckedGpu = true;
        try
        {
            if (await model.UnusedGpuAsync(cancellationToken) is { } note)
                Note(note);
        }
        catch (ToolException)
        {
            // The answer matters more than the note.
        }
    }

    private void Note(string text) => terminal.Error.Profile.Out.Writer.WriteLine(Plain.Of(text));
}
