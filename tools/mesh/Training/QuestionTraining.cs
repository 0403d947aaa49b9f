using Mesh.Ensemble.Gating;
using Mesh.Inference;
using Mesh.Inference.Experts;
using Mesh.Inference.Tokenizer;
using Mesh.Serving.Grading;
using Mesh.Templates;
using Mesh.Tool.Questions;
using Mesh.Tool.Texts;
using Mesh.Training.Conversations;
using Mesh.Training.Questions;
using Microsoft.Extensions.Logging.Abstractions;
using Spectre.Console;

namespace Mesh.Tool.Training;

/// <summary><c>mesh train gate --questions</c>: the reader reads every question, Training the gate on its states, and a fifth of them tell how good it is.</summary>
internal sealed class QuestionTraining(Terminal terminal, Members members, IReadOnlyList<LabelledQuestion> questions)
{
    private const int Folds = 5, AtOnce = 16;

    /// <summary>What the message map learns from: messages that are put together from the questions, and some of the questions themselves.</summary>
    private const int MessagesPerQuestion = 4, MaxMessages = 2000, MaxSingle = 600;

    /// <exception cref="ToolException">An expert has too few questions.</exception>
    /// <exception cref="ModelLoadException">The reader cannot run here.</exception>
    public async Task RunAsync(string path, CancellationToken cancellationToken)
    {
        Names.WarnOfCase(terminal, questions.Select(q => q.Domain).Concat(members.Names));
        members.Check(questions);
        if (questions.Select(q => q.Domain).Distinct().Except(members.Names).Order(StringComparer.Ordinal).ToArray() is [_, ..] others)
            terminal.Say($"No expert is named after {string.Join(", ", others)}: these questions go to the reader, {members.Reader.Id}.");
        // Expert by expert and domain by domain, so that a fifth of each is held out.
        var ordered = questions.OrderBy(q => members.NumberOf(q.Domain)).ThenBy(q => q.Domain, StringComparer.Ordinal).ToArray();
        var columns = new ProgressColumn[] { new TaskDescriptionColumn(), new ProgressBarColumn(), new PercentageColumn(), new RemainingTimeColumn() };
        var fit = await terminal.Error.Progress().Columns(columns).StartAsync(async progress =>
        {
            var messages = new MessageTrainer();
            var read = await ReadAsync(ordered, messages, progress, cancellationToken);
            var fitting = progress.AddTask("Training the gate", maxValue: QuestionTrainer.Fits);
            // A mesh has the tokenizer of its first expert.
            using var tokenizer = ModelTokenizer.Load(members.Experts[0].ModelPath);
            return QuestionTrainer.Run(
                read, members.Names, members.Reader.Id.Value, tokenizer.Fingerprint, () => fitting.Increment(1), cancellationToken, messages.Fit(cancellationToken));
        });
        Print(ordered, [.. ordered.Where((_, i) => IsHeldOut(i)).Zip(fit.Verdicts)]);
        if (fit.Model.Question!.Profile!.Messages is null)
            terminal.Say($"{members.Reader.Id} cannot tell follow-ups from new questions, so only question marks will part a message.");
        var right = fit.Verdicts.Count(v => v.IsRight);
        var line = FormattableString.Invariant(
            $"{ordered.Length} questions with penalty {fit.Penalty}; of {fit.Verdicts.Count} that were held out first, {right} went to the right expert");
        fit.Model.Save(path, line);
        terminal.Print($"Trained on {line}.");
        terminal.Print($"Written: {path}");
    }

    private static bool IsHeldOut(int number) => number % Folds == 0;

    private async Task<List<ReadQuestion>> ReadAsync(LabelledQuestion[] ordered, MessageTrainer trainer, ProgressContext progress, CancellationToken cancellationToken)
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
            var task = progress.AddTask($"{members.Reader.Id} reads {texts.Length} {what}", maxValue: texts.Length);
            foreach (var some in texts.Index().Chunk(AtOnce))
            {
                foreach (var ((i, text), states) in some.Zip(await reader.StatesAsync([.. some.Select(text => text.Item.Tokens)], cancellationToken)))
                    take(i, new(states[text.Start..text.End], states[text.End..]));
                task.Increment(some.Length);
            }
        }
    }

    private void Print(LabelledQuestion[] all, (LabelledQuestion Question, QuestionVerdict Verdict)[] heldOut)
    {
        var table = Consoles.Table("domain", ["expert", "questions", "held out", "right expert", "one expert alone"]);
        foreach (var (domain, count) in all.CountBy(q => q.Domain))
        {
            var verdicts = heldOut.Where(q => q.Question.Domain == domain).Select(q => q.Verdict).ToArray();
            table.AddRow(Plain.Markup(domain), members.Names[members.NumberOf(domain)], $"{count}", $"{verdicts.Length}", Share(v => v.IsRight), Share(v => v.IsSure));

            string Share(Func<QuestionVerdict, bool> holds) => verdicts.Length == 0 ? "-" : FormattableString.Invariant($"{100.0 * verdicts.Count(holds) / verdicts.Length:f1} %");
        }
        terminal.Out.Write(table);
    }
}
