using Mesh.Ensemble.Gating;
using Mesh.Templates;

namespace Mesh.Pools.Questions;

/// <summary>Reads one conversation: finds the parts of its last message, and who answers each. Most messages take one call of the reader.</summary>
/// <param name="read">Gives the reader's states over some texts.</param>
/// <param name="map">Null: there are no follow-ups, and only question marks part a message.</param>
internal sealed class ConversationReader(Func<IReadOnlyList<QuestionTokens>, Task<TextStates[]>> read, ITokenizer tokenizer, MessageMap? map, Fields fields)
{
    /// <summary>A follow-up looks so many messages back for its question.</summary>
    private const int MaxEarlier = 12;

    /// <summary>A message with more clauses around its questions is a text, and stays whole.</summary>
    private const int MaxClauses = 12;

    /// <summary>The chance from which a message is a follow-up.</summary>
    private const double FollowUp = 0.6;

    /// <summary>The chance from which a clause is a task. A wrong cut loses the task, but a missed one only gives all questions to one expert.</summary>
    private const double MinTask = 0.5;

    /// <returns>At least one.</returns>
    public async Task<List<(string Text, QuestionScores Scores)>> ReadAsync(Conversation conversation)
    {
        var message = (await ReadAsync([conversation.Message]))[0];
        if (conversation is { MaySplit: true, HasMemory: false } && await PartsAsync(message) is [_, ..] parts)
            return parts;
        // Its own words hardly say what a follow-up is about. It keeps the scores and the state of its question, so that a rating counts for that kind of question.
        if (IsFollowUp(message))
            foreach (var earlier in conversation.Earlier.TakeLast(MaxEarlier).Reverse().Chunk(2))
                if (Array.Find(await ReadAsync(earlier), one => !IsFollowUp(one) && map!.KindsOf(one.States)[(int)MessageKind.Statement] < 0.5) is { } question)
                    return [(message.Text, await PartsAsync(question) is [.., var last] ? last.Scores : ScoresOf(question))];
        return [(message.Text, ScoresOf(message))];
    }

    private bool IsFollowUp(Message message) => map?.KindsOf(message.States)[(int)MessageKind.FollowUp] > FollowUp;

    private QuestionScores ScoresOf(Message message) => fields.Score(message.States.Last);

    /// <summary>None where the message is one question. One where its questions are the material of a task, which then says who answers.</summary>
    private async Task<List<(string Text, QuestionScores Scores)>> PartsAsync(Message message)
    {
        if (!message.Tokens.IsWhole || MessageCuts.Propose(map, message.States, message.Tokens.Text, tokenizer) is not [_, ..] proposed)
            return [];
        var pieces = await ReadAsync(MessageCuts.Texts(proposed, message.Tokens.Text, tokenizer));
        var scores = Array.ConvertAll(pieces, ScoresOf);
        var (cuts, leads) = MessageCuts.Keep(proposed, [.. pieces.Zip(scores, (piece, own) =>
            new Piece(piece.Text, map?.KindsOf(piece.States) ?? MessageCuts.KindsByMark(piece.Text), own.Leader == own.State.Reader ? null : own.Leader))]);
        return cuts.Count == 0 ? []
            : await TaskAsync(message, pieces) is { } task ? [(message.Text, ScoresOf(task))]
            : [.. MessageCuts.Texts(cuts, message.Tokens.Text, tokenizer).Zip(leads, (text, lead) => (text, scores[lead]))];
    }

    /// <summary>The clause that says what to do with the questions, or null. Without a probe for that, anything but bare questions may be one.</summary>
    private async Task<Message?> TaskAsync(Message message, Message[] pieces)
    {
        string[] clauses = [.. pieces.Select(piece => MessageCuts.Clauses(piece.Text)).Where(own => own.Length > 1).SelectMany(own => own)];
        if (map?.Tasks is not { } tasks)
            return clauses.Length > 0 || Array.Exists(pieces, piece => map?.KindsOf(piece.States)[(int)MessageKind.Statement] > 0.5
                || (map is null && MessageCuts.KindsByMark(piece.Text)[(int)MessageKind.Question] == 0)) ? message : null;
        if (clauses.Length > MaxClauses)
            return message;
        var (likeliest, chance) = pieces.Where(piece => MessageCuts.Clauses(piece.Text).Length <= 1).Concat(clauses.Length > 0 ? await ReadAsync(clauses) : [])
            .Select(clause => (clause, tasks.Chances(clause.States.Summary())[1])).MaxBy(clause => clause.Item2);
        return chance >= MinTask ? likeliest : null;
    }

    private async Task<Message[]> ReadAsync(IReadOnlyList<string> texts)
    {
        var tokens = texts.Select(text => QuestionPrompt.Of(tokenizer, text)).ToArray();
        return [.. (await read(tokens)).Select((states, i) => new Message(texts[i], tokens[i], states))];
    }

    private sealed record Message(string Text, QuestionTokens Tokens, TextStates States);
}
