using System.Text;
using Mesh.Chat;
using Mesh.Chat.Thoughts;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Timing;
using Mesh.Pools;
using Mesh.Serving;
using Mesh.Serving.Answers;
using Mesh.Serving.Grading;
using Mesh.Serving.Requests;

namespace Mesh.Features.Governance.Checks;

/// <param name="Text">The reply, or the error in its place.</param>
public sealed record GradedReply(string Text, bool IsRight);

/// <summary>What one model answered under one configuration.</summary>
/// <param name="Replies">For each set, in the order of its questions.</param>
/// <param name="Speed">Tokens a second; null: the answer was too short to tell.</param>
/// <param name="Fallback">Set if a weaker expert has answered for one that is away.</param>
public sealed record Replies(GradedReply[][] Sets, double? Speed, FallbackReport? Fallback);

/// <summary>
/// Puts checks to one model, at temperature 0 and as background work, so that users come first.
/// It asks one at a time and without the prompt cache: another batch rounds differently, which flips about one answer in twenty.
/// </summary>
/// <param name="experts">The only ones that may take part; null: all of the model's.</param>
public sealed class Asker(InferencePipeline pipeline, ModelDirectory models, string model, IReadOnlyList<string>? experts, TimeProvider time)
{
    private const int MinTimedTokens = 8;

    /// <summary>For models whose reasoning cannot be turned off.</summary>
    private const int MaxReasoningTokens = 256;

    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromMinutes(15), BusyPause = TimeSpan.FromSeconds(1);
    private static readonly QuestionSet Timed = new("", [new("", "Write a long story about a lighthouse.", [])], 32);

    /// <param name="onAnswered">Is called once for each question.</param>
    /// <exception cref="ApiException">The model cannot answer now.</exception>
    public async Task<Replies> AskAsync(IReadOnlyList<QuestionSet> sets, Action onAnswered, CancellationToken cancellationToken)
    {
        var timed = await AskAsync(Timed.Questions[0], Timed.MaxTokens, cancellationToken);
        var (replies, fallback) = (sets.Select(set => new GradedReply[set.Questions.Count]).ToArray(), timed.Fallback);
        foreach (var (s, set) in sets.Index())
            foreach (var (q, question) in set.Questions.Index())
            {
                var reply = await AskAsync(question, set.MaxTokens, cancellationToken);
                replies[s][q] = new(reply.Error ?? reply.Text, reply.Error is null && question.IsRight(reply.Text, reply.IsCut));
                fallback ??= reply.Fallback;
                onAnswered();
            }
        return new(replies, timed.Speed, fallback);
    }

    private async Task<Reader> AskAsync(LabelledQuestion question, int maxTokens, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(AnswerTimeout, time, cancellationToken);
        while (true)
        {
            using var enough = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token);
            var reader = new Reader(question, maxTokens, enough, time);
            try
            {
                await pipeline.RunAsync(new(null, RequestOf(question, maxTokens), reader, enough.Token) { TrialModels = models });
                return reader;
            }
            catch (OperationCanceledException) when (enough.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
            {
                return deadline.HasPassed ? throw ApiErrors.NoExperts($"It gave no answer in {AnswerTimeout.TotalMinutes} minutes.") : reader;
            }
            catch (ApiException fault) when (fault.Kind == ErrorKind.Invalid)
            {
                // Such as a question that no longer fits the context. A user would get the same error.
                reader.Error = fault.Message;
                return reader;
            }
            catch (ApiException fault) when (fault.Kind == ErrorKind.Busy && !deadline.HasPassed)
            {
                await Task.Delay(BusyPause, time, cancellationToken);
            }
        }
    }

    private AnswerRequest RequestOf(LabelledQuestion question, int maxTokens) =>
        new("check-", new AnswerInput.Chat("messages", [new("user", question.Question)]), new()
        {
            Model = model,
            Ensemble = experts is null ? null : new() { Experts = experts },
            Kind = RequestKind.Background,
            IsCheck = true,
            Stream = true,
            Sampling = new() { Temperature = 0, Seed = 0 },
            MaxTokens = maxTokens + MaxReasoningTokens,
            Form = new AnswerForm(Template: TemplateVariables.WithoutThinking(null)),
            Caching = PromptCaching.Off,
        });

    /// <summary>Reads one reply, and ends it as soon as it is right or too long.</summary>
    private sealed class Reader(LabelledQuestion question, int maxTokens, CancellationTokenSource enough, TimeProvider time) : IAnswerSink
    {
        private Completion? _completion;
        private long _began;

        public string Text { get; private set; } = "";
        public string? Error { get; set; }
        public bool IsCut { get; private set; }
        public double? Speed { get; private set; }
        public FallbackReport? Fallback => _completion?.Fallback;

        public ValueTask WriteAsync(AnswerEvent next, CancellationToken cancellationToken)
        {
            _completion ??= (next as AnswerEvent.Started)?.Completion;
            if (next is not AnswerEvent.Grown { Choice: var choice } || enough.IsCancellationRequested)
                return default;
            if (_began == 0)
                _began = time.GetTimestamp();
            else if (choice.TokenCount > MinTimedTokens && time.GetElapsedTime(_began) is { Ticks: > 0 } elapsed)
                Speed = Math.Round((choice.TokenCount - 1) / elapsed.TotalSeconds, 1);
            Text += Encoding.UTF8.GetString(choice.Text);
            IsCut = choice.TokenCount - choice.ThoughtTokens >= maxTokens;
            if (IsCut || (!choice.Text.IsEmpty && question.StaysRight(Text)))
                enough.Cancel();
            return default;
        }
    }
}
