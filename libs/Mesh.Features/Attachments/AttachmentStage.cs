using System.Text.Json;
using Mesh.Chat.Turns;
using Mesh.Contracts.Documents;
using Mesh.Contracts.Steps;
using Mesh.Pools;
using Mesh.Serving;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Mesh.Templates;

namespace Mesh.Features.Attachments;

/// <summary>Puts the text of each attached file in its place, or excerpts where it is too long. Later stages see no files.</summary>
public sealed class AttachmentStage(DocumentCache cache, ModelDirectory models, IDocuments stored) : IInferenceStage
{
    private const int MaxWarnings = 100;

    public Task InvokeAsync(InferenceContext context, InferenceStep next) => HasFiles(context) ? RunAsync(context, next) : next(context);

    /// <summary>The request as its model gets it, for those who count its tokens.</summary>
    /// <exception cref="Contracts.Requests.ApiException">A file of the question cannot be read.</exception>
    public async ValueTask<AnswerRequest> ExpandAsync(InferenceContext context)
    {
        if (!HasFiles(context))
            return context.Request;
        var (request, chat, cancellationToken) = (context.Request, (AnswerInput.Chat)context.Request.Input, context.Cancellation);
        var loader = new FileLoader(cache, stored, context.Origin!);
        var files = await context.WaitAsync(loader.LoadAsync([.. chat.Images.Where(part => part.Source is SentFile)], cancellationToken));
        List<ChatTurn> bare = [.. chat.Turns.Select(turn => FilePrompt.Place(turn, _ => ""))];
        var asked = bare.FindLastIndex(turn => turn.Role == Roles.User);
        var question = request.Settings.Kind == RequestKind.ReadAhead ? null
            : bare.FindLast(turn => turn is { Role: Roles.User, Words.Length: > 0 })?.Words ?? "";
        var room = await context.WaitAsync(FileRoom.OfAsync(request, bare, asked, models, cancellationToken));
        var searched = room is null ? [] : Excerpts.Choose(files, room, question);
        await NoteAsync(FileNotes.Searched, [.. files.Where(searched.ContainsKey).Select(file => file.Name)]);
        await NoteAsync(FileNotes.Warnings,
            [.. files.Where(file => file.Warning is not null).TakeLast(MaxWarnings).Select(file => $"{file.Name}: {file.Warning}")]);
        // A private request still saves its system prompt to the disk.
        var staysInMemory = request.Settings.Caching == PromptCaching.Saved
            && SentFile.AreIn([.. chat.Turns.Where(turn => turn.Role == Roles.System)]);
        return request with
        {
            Input = chat with { Turns = Place(chat.Turns, asked, files, searched) },
            Settings = staysInMemory ? request.Settings with { Caching = PromptCaching.InMemory } : request.Settings,
            // They come first, because a short answer's label is remembered with the last part. A message has a document of text already.
            Parts = [.. files.Where(file => file is { Sent.Text: null, Document: not null })
                .Select(file => RequestPart.Of(PartSource.Outside, file.Document!.Text)), .. request.Parts],
            IsPrivate = true,
        };

        ValueTask NoteAsync(string name, string[] texts) => texts is [] ? default
            : context.Sink.WriteAsync(new AnswerEvent.Noted(name, JsonSerializer.SerializeToUtf8Bytes(texts)), cancellationToken);
    }

    private static bool HasFiles(InferenceContext context) => context.Request.Input is AnswerInput.Chat chat && SentFile.AreIn(chat.Turns);

    private async Task RunAsync(InferenceContext context, InferenceStep next) => await next(context with { Request = await ExpandAsync(context) });

    /// <summary>
    /// The excerpts of an earlier turn's file stand before the question that they were chosen for. So the history stays in the prompt cache,
    /// and they are not dropped with it.
    /// </summary>
    private static ChatTurn[] Place(
        IReadOnlyList<ChatTurn> turns, int asked, LoadedFile[] files, Dictionary<LoadedFile, List<Passage>> searched)
    {
        var (loaded, moved) = (files.ToDictionary(file => file.Sent), new List<string>());
        return [.. turns.Select(
            (turn, i) => FilePrompt.Place(turn, sent => TextOf(loaded[sent], i < asked), i == asked ? string.Concat(moved) : ""))];

        string TextOf(LoadedFile file, bool isEarlier)
        {
            if (!searched.TryGetValue(file, out var passages))
                return FilePrompt.Whole(file);
            if (!isEarlier)
                return FilePrompt.Excerpts(file, passages);
            moved.Add(FilePrompt.Excerpts(file, passages));
            return FilePrompt.Mention(file);
        }
    }
}
