using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Router.Api.Http.Security;
using Router.Api.Http.Sending;

namespace Router.Api.Protocols.Writing;

/// <summary>Mutes the events that a door's client has from the home, and checks that this router makes the same of their tokens.</summary>
internal sealed class JournalReplay : IStreamJournal
{
    private readonly Dictionary<int, Queue<JournalStep>> _steps;
    private readonly AnswerLabel? _label;
    private readonly int _pings;
    private int? _expectedCount;

    private JournalReplay(JournalMark first, JournalMark[] marks)
    {
        var steps = marks.SelectMany(mark => mark.Steps ?? []).ToList();
        _steps = steps.GroupBy(step => step.Choice).ToDictionary(all => all.Key, all => new Queue<JournalStep>(all));
        (_label, _pings) = (first.Label, marks.Sum(mark => mark.Pings));
        Begun = new(first.Origin!, steps.Where(step => step.Token is not null).ToLookup(step => step.Choice, step => step.Token!));
    }

    public BegunAnswer Begun { get; }

    /// <returns>Null: there is no journal, or the client has only had keep-alives.</returns>
    /// <exception cref="ApiException">The answer cannot go on.</exception>
    public static JournalReplay? For(HttpContext context)
    {
        if (DoorRequests.ResumeStream(context) is not { } lent)
            return null;
        if (lent.Any(mark => DoorJournal.BoundMark.SequenceEqual(mark)))
            throw BegunAnswer.Refuse("The answer depends on the mesh, for example on a consensus, a memory, a receipt or another server.");
        JournalMark[] marks = [.. lent.Select(mark => JsonSerializer.Deserialize(mark, JournalJson.Default.JournalMark)!)];
        return Array.Find(marks, mark => mark.Origin is not null) is { } first ? new(first, marks) : null;
    }

    public void OnBeginning(EventStream events, Completion completion, AnswerFormat format)
    {
        // Only the home knows where the conversation's earlier answers came from.
        if (_label is not null)
            format.OnLabel(_label);
        events.Mute(true);
    }

    public void OnBegun(EventStream events)
    {
        for (var i = 0; i < _pings; i++)
            events.KeepAlive();
        events.Mute(false);
    }

    public void OnStep(EventStream events, CompletionChoice choice)
    {
        _expectedCount = null;
        if (!_steps.TryGetValue(choice.Index, out var steps) || !steps.TryDequeue(out var step))
            return;
        Require(step.Sum == JournalStep.SumOf(choice));
        choice.Restore(step.Calls ?? [], step.Cached);
        _expectedCount = events.Count + step.Events;
        events.Mute(true);
    }

    public void OnStepped(EventStream events)
    {
        events.Mute(false);
        Require(_expectedCount is null || _expectedCount == events.Count);
    }

    private static void Require(bool isSame)
    {
        if (!isSame)
            throw BegunAnswer.Refuse("It reads the answer's tokens differently. It may run another release than the mesh.");
    }
}
