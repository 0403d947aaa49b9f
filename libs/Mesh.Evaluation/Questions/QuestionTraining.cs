using Mesh.Ensemble.Gating;
using Mesh.Inference;
using Mesh.Inference.Experts;
using Mesh.Inference.Tokenizer;
using Mesh.Platform.Status;
using Mesh.Serving.Grading;
using Mesh.Templates;
using Mesh.Training.Conversations;
using Mesh.Training.Questions;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Evaluation.Questions;

/// <summary>The reader reads every question, the gate is trained on its states, and a fifth of the questions tell how good it is.</summary>
public sealed class QuestionTraining(Members members, IReadOnlyList<LabelledQuestion> questions)
{
    private const int Folds = 5, AtOnce = 16;

    /// <summary>What the message map learns from: messages that are put together from the questions, and some of the questions themselves.</summary>
    private const int MessagesPerQuestion = 4, MaxMessages = 2000, MaxSingle = 600;

    /// <summary>Expert by expert and domain by domain, so that a fifth of each is held out.</summary>
    public LabelledQuestion[] Ordered { get; } = [.. questions.OrderBy(q => members.NumberOf(q.Domain)).ThenBy(q => q.Domain, StringComparer.Ordinal)];

    /// <summary>In the order of the fit's verdicts.</summary>
    public IEnumerable<LabelledQuestion> HeldOut => Ordered.Where((_, i) => IsHeldOut(i));

    /// <exception cref="ModelLoadException">The reader cannot run here.</exception>
    public async Task<QuestionFit> RunAsync(BeginProgress progress, CancellationToken cancellationToken)
    {
        var messages = new MessageTrainer();
        var read = await ReadAsync(Ordered, messages, progress, cancellationToken);
        var fitting = progress("Training the gate", QuestionTrainer.Fits);
        // A mesh has the tokenizer of its first expert.
        using var tokenizer = ModelTokenizer.Load(members.Experts[0].ModelPath);
        return QuestionTrainer.Run(
            read, members.Names, members.Reader.Id.Value, tokenizer.Fingerprint, () => fitting(1), cancellationToken, messages.Fit(cancellationToken));
    }

    private static bool IsHeldOut(int number) => number % Folds == 0;

    private async Task<List<ReadQuestion>> ReadAsync(
        LabelledQuestion[] ordered, MessageTrainer trainer, BeginProgress progress, CancellationToken cancellationToken)
    {
        using var tokenizer = ModelTokenizer.Load(members.Reader.ModelPath, members.Reader.ChatTemplate);
        await using var reader = await LlamaExpert.LoadAsync(members.Reader, new(), NullLogger.Instance, cancellationToken: cancellationToken);
        var tokens = Array.ConvertAll(ordered, question => QuestionPrompt.Of(tokenizer, question.Question));
        QuestionStates.CheckReader(reader, tokens.Max(question => question.Tokens.Length));
        var read = new List<ReadQuestion>();
        await ReadEachAsync("questions", tokens, (i, states) =>
        {
            read.Add(new(members.NumberOf(ordered[i].Domain), states.Last, IsHeldOut(i)));
            if (i % (1 + ordered.Length / MaxSingle) == 0)
                trainer.AddQuestion(states);
        });
        var messages = new MessageMaker(questions.Select(question => question.Question)).Make(Math.Min(MaxMessages, MessagesPerQuestion * ordered.Length))
            .Select(message => (Message: message, Tokens: QuestionPrompt.Of(tokenizer, message.Text)))
            .Where(made => made.Tokens.IsWhole && made.Tokens.Tokens.Length <= reader.Card.ContextLength).ToList();
        await ReadEachAsync("messages made of them", [.. messages.Select(made => made.Tokens)],
            (i, states) => trainer.Add(messages[i].Message, states, messages[i].Tokens.Text, tokenizer));
        return read;

        async Task ReadEachAsync(string what, QuestionTokens[] texts, Action<int, TextStates> take)
        {
            var bar = progress($"{members.Reader.Id} reads {texts.Length} {what}", texts.Length);
            foreach (var some in texts.Index().Chunk(AtOnce))
            {
                foreach (var ((i, text), states) in some.Zip(await reader.StatesAsync([.. some.Select(text => text.Item.Tokens)], cancellationToken)))
                    take(i, new(states[text.Start..text.End], states[text.End..]));
                bar(some.Length);
            }
        }
    }
}
