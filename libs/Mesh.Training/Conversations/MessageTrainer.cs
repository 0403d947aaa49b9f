using Mesh.Contracts.Tokens;
using Mesh.Ensemble.Gating;
using Mesh.Training.Questions;

namespace Mesh.Training.Conversations;

/// <summary>Fits a <see cref="MessageMap"/> to the reader's states over <see cref="MadeMessage"/>s. The same messages give the same map.</summary>
public sealed class MessageTrainer
{
    private const double WordPenalty = 0.01, KindPenalty = 0.03, TaskPenalty = 0.03;
    private const int Steps = 60, Folds = 5;

    /// <summary>Most words stand in the middle of a sentence, and one in so many of those teaches enough.</summary>
    private const int PlainWords = 3;

    /// <summary>Numbers in all rows of words together: 128 MB.</summary>
    private const int MaxValues = 32 << 20;

    /// <summary>A reader must give so many of the held-out messages their kind, and so many of the questions. Otherwise it would do more harm than good.</summary>
    private const double MinRight = 0.65, MinQuestionsRight = 0.9;

    private readonly List<(float[] Features, int Class)> _words = [], _kinds = [], _tasks = [];
    private int _seen;

    /// <summary>Of the messages that the last <see cref="Fit"/> held out, the share that got their kind. Each kind counts the same.</summary>
    public double Right { get; private set; }

    /// <param name="text">The tokens of the message, one for each of <see cref="TextStates.Tokens"/>.</param>
    public void Add(MadeMessage message, TextStates states, ReadOnlySpan<int> text, IVocabulary vocabulary)
    {
        if (message.IsTask is { } isTask)
            _tasks.Add((states.Summary(), isTask ? 1 : 0));
        if (message.Kind is not { } kind)
            return;
        _kinds.Add((states.Summary(), (int)kind));
        // Tokenizers add and drop spaces, so places are counted without them.
        var roles = message.Roles.Where((_, i) => !char.IsWhiteSpace(message.Text[i])).ToList();
        foreach (var word in Word.In(text, vocabulary))
            if (roles.ElementAtOrDefault(word.Before.Count(letter => !char.IsWhiteSpace(letter))) is var role
                && (role != WordRole.Inside || word.FollowsMark || ++_seen % PlainWords == 0) && (_words.Count == 0 || _words.Count * _words[0].Features.Length < MaxValues))
                _words.Add((MessageMap.Around(states, word.Token), (int)role));
    }

    /// <summary>A single question that was read anyway.</summary>
    public void AddQuestion(TextStates states) => _kinds.Add((states.Summary(), (int)MessageKind.Question));

    /// <returns>Null where the reader's states do not show what a message is, as with a model of a few million parameters.</returns>
    public MessageMap? Fit(CancellationToken cancellationToken)
    {
        if (_words.Count == 0 || _kinds.Count < Folds)
            return null;
        var trial = Fitted([.. _kinds.Where((_, i) => i % Folds > 0)], 0.5, KindPenalty);
        var right = _kinds.Where((_, i) => i % Folds == 0).GroupBy(row => (MessageKind)row.Class)
            .ToDictionary(kind => kind.Key, kind => kind.Average(row => trial.Chances(row.Features) is var chances && chances[row.Class] == chances.Max() ? 1 : 0));
        Right = right.Values.Sum() / MessageMap.Classes;
        return Right < MinRight || right.GetValueOrDefault(MessageKind.Question) < MinQuestionsRight
            ? null
            : new(Fitted(_words, 0, WordPenalty), Fitted(_kinds, 0.5, KindPenalty)) { Tasks = FitTasks(cancellationToken) };

        LinearMap Fitted(List<(float[], int)> rows, double balance, double penalty)
        {
            var regression = new LogisticRegression(rows, MessageMap.Classes, balance);
            regression.Fit(penalty, cancellationToken, Steps);
            return regression.ToMap();
        }
    }

    /// <summary>It is fitted to the wordings alone, so it is the same for every mesh with this reader.</summary>
    /// <returns>Null where no task was added.</returns>
    public LinearMap? FitTasks(CancellationToken cancellationToken)
    {
        if (!_tasks.Exists(row => row.Class == 1))
            return null;
        var regression = new LogisticRegression(_tasks, 2, 1);
        regression.Fit(TaskPenalty, cancellationToken, Steps);
        return regression.ToMap();
    }
}
