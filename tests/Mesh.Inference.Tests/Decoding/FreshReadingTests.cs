using Mesh.Contracts.Experts;
using Mesh.Contracts.Images;
using Mesh.Contracts.Steps;
using Mesh.Inference.Experts;
using Mesh.Inference.Loading;
using Mesh.Inference.Tests.Chains;
using Mesh.Inference.Tests.Gguf;
using Mesh.Testing;
using Mesh.Testing.Models;
using Microsoft.Extensions.Time.Testing;

namespace Mesh.Inference.Tests.Decoding;

/// <summary>Whatever sessions do to an expert's cache, every answer is that of a fresh reading.</summary>
public sealed class FreshReadingTests
{
    public static TheoryData<string, int> AllFamilies()
    {
        var cases = new TheoryData<string, int>();
        foreach (var family in TodayModels.Families)
            for (var seed = 3; seed <= 6; seed++)
                cases.Add(family, seed);
        return cases;
    }

    [SkippableTheory, Trait("Suite", "Full")]
    [InlineData("gpt-oss", 1), InlineData("gemma4", 2), InlineData("qwen35", 1), InlineData("lfm2", 2), InlineData("glm-4.7-flash", 2)]
    public Task Random_steps_answer_as_a_fresh_reading(string family, int seed) => Traffic.PlayAsync(family, seed);

    [SkippableTheory, MemberData(nameof(AllFamilies)), Trait("Suite", "Full")]
    public Task Random_steps_answer_as_a_fresh_reading_in_every_family(string family, int seed) => Traffic.PlayAsync(family, seed);

    [SkippableTheory, InlineData("gemma4", 5), InlineData("qwen3vl", 1), Trait("Suite", "Full")]
    public Task Random_steps_with_images_answer_as_a_fresh_reading(string family, int seed) => Traffic.PlayAsync(family, seed, hasImages: true);

    [SkippableTheory, InlineData("gemma3", 3), InlineData("qwen35", 1), InlineData("qwen35", 3), InlineData("qwen3vl", 3), Trait("Suite", "Full")]
    public Task More_random_steps_with_images_answer_as_a_fresh_reading(string family, int seed) => Traffic.PlayAsync(family, seed, hasImages: true);

    [SkippableTheory, InlineData("gpt-oss", 2), InlineData("qwen35", 1), Trait("Suite", "Full")]
    public Task Random_steps_at_a_split_model_answer_as_a_fresh_reading(string family, int seed) => Traffic.PlayAsync(family, seed, isSplit: true);

    [SkippableTheory, MemberData(nameof(AllFamilies)), Trait("Suite", "Full")]
    public Task Random_steps_at_a_split_model_answer_as_a_fresh_reading_in_every_family(string family, int seed) => Traffic.PlayAsync(family, seed, isSplit: true);

    [SkippableTheory, Trait("Suite", "Full")]
    [InlineData("gpt-oss", 1, false), InlineData("gemma4", 2, false), InlineData("qwen35", 1, false), InlineData("glm-4.7-flash", 2, false), InlineData("qwen35", 2, true)]
    public Task Random_steps_of_several_owners_answer_as_a_fresh_reading(string family, int seed, bool isSplit) =>
        Traffic.PlayAsync(family, seed, isSplit: isSplit, hasScopes: true);

    /// <summary>Sessions as routers drive them, several at once. Even seeds have so little memory that caches are evicted, and copied through a file.</summary>
    private sealed class Traffic(string path, int seed, FreshReader fresh, string folder, string? projector, bool isSplit, bool hasScopes) : IAsyncDisposable
    {
        /// <summary>Rounding stays below 0.07 in these models, and a hole in a window makes whole nats.</summary>
        private const double Rounding = 0.15;

        private const int Rounds = 40, MaxSessions = 6, MaxTokens = 1700;

        private readonly Random _random = new(seed);
        private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
        private readonly List<Chat> _chats = [];
        private readonly List<int[]> _texts = [];
        private readonly List<PromptImage> _images = [];
        private LlamaExpert _expert = null!;
        private TestChain? _chain;
        private InferenceOptions _options = new() { Threads = 1, PromptCacheFolder = folder };
        private int _compared, _cached;

        public static async Task PlayAsync(string family, int seed, bool hasImages = false, bool isSplit = false, bool hasScopes = false)
        {
            // With a shorter window, short texts pass through several.
            var model = TodayModels.Path(family);
            var isGemma = family.StartsWith("gemma", StringComparison.Ordinal);
            using var file = new TemporaryFile().Write(isGemma ? new GgufBytes(model).With($"{family}.attention.sliding_window", 192u) : File.ReadAllBytes(model));
            using var folder = new TemporaryFolder();
            using var fresh = new FreshReader(file.Path);
            await using var traffic = new Traffic(file.Path, seed, fresh, folder.Path, hasImages ? TodayModels.Projector(family) : null, isSplit, hasScopes);
            await traffic.PlayAsync();
        }

        public ValueTask DisposeAsync() => _chain?.DisposeAsync() ?? _expert.DisposeAsync();

        private Session NewSession() =>
            new((IExpertChannel?)_chain ?? _expert) { Images = _images, Scope = hasScopes ? ScopeOf(_random.Next(3), _random.Next(900)) : default };

        private static CacheScope ScopeOf(int owner, int privateFrom) => new((ulong)owner, privateFrom, owner == 0 ? default : (CacheKind)(privateFrom % 3));

        private async Task PlayAsync()
        {
            if (!isSplit)
                _options = _options with { Time = _time };
            // Such batches cut a causal image into several.
            if (projector is not null)
                _options = _options with { BatchTokens = 96 };
            _expert = await Session.LoadSeeingAsync(path, projector, _options);
            for (var i = 0; i < 4 && projector is not null; i++)
                await AddImageAsync(new(NoiseImage.Bmp(90 + 140 * i, 400, i)));
            if (seed % 2 == 0)
            {
                var plan = _expert.Model.Plan;
                _options = _options with { MemoryBudget = plan.BytesWith(4096, 4) + 2 * plan.StateBytes };
            }
            if (seed % 2 == 0 || isSplit)
                await RestartAsync();
            int[][] systems = [fresh.Message(_random, 150), fresh.Message(_random, 600)];
            for (var round = 0; round < Rounds; round++)
            {
                if (round == Rounds * 2 / 3 || (!isSplit && round % 9 == 8))
                    await RestartAsync(isSplit ? Ending.Stop : (Ending)(round / 9));
                _time.Advance(TimeSpan.FromSeconds(_random.Next(3)));
                foreach (var ended in _chats.Where(chat => _random.Next(5) == 0 || chat.Text.Count > MaxTokens || round % 16 == 15).ToArray())
                    End(ended);
                var steps = _chats.Where(_ => _random.Next(3) > 0).Select(Next).ToList();
                for (var count = _random.Next(round % 8 == 7 ? 5 : 2); count > 0 && _chats.Count < MaxSessions; count--)
                    steps.Add(Begin(systems));
                foreach (var step in await Task.WhenAll(steps.Select(AskAsync)))
                    Compare(step, round);
                if (_options.MemoryBudget > 0)
                    Assert.InRange(_expert.UsedBytes, 1, _options.MemoryBudget);
            }
            Assert.InRange(_compared, Rounds / 2, int.MaxValue);
            Assert.InRange(_cached, 1, int.MaxValue);
        }

        /// <summary>Open sessions go on at an expert that knows nothing of them, as after a failover.</summary>
        private async Task RestartAsync(Ending ending = Ending.Stop)
        {
            var (saved, next) = (_options.PromptCacheFolder!, Path.Combine(folder, $"{ending}"));
            if (ending is Ending.Kill or Ending.Move)
                _options = _options with { PromptCacheFolder = next };
            if (ending == Ending.Kill)
                SavedStates.CopyFiles(saved, next);
            if (ending == Ending.Move)
                await using (var other = await Session.LoadSeeingAsync(path, projector, _options))
                    foreach (var text in _texts.TakeLast(8))
                        await SavedStates.CopyAsync(_expert, other, text);
            await DisposeAsync();
            if (ending == Ending.Damage)
                SavedStates.Damage(saved, new(seed));
            if (isSplit && TestChain.CutsOf(path) is var cuts)
                _chain = await TestChain.LoadAsync(path, _chain is null ? cuts[^1] : cuts[_random.Next(cuts.Count)], LoadStageAsync);
            _expert = _chain?.Stages[0] ?? await Session.LoadSeeingAsync(path, projector, _options);
            _chats.ForEach(chat => chat.Session = NewSession());
        }

        /// <summary>Stages differ in their batches and their memory, so each keeps and loses other texts.</summary>
        private Task<LlamaExpert> LoadStageAsync(string file)
        {
            var options = _options with { BatchTokens = 128 << _random.Next(3), MemoryBudget = 0 };
            var plan = ModelPlan.Make(new() { Id = _expert.Expert, ModelPath = file }, options);
            return Session.LoadAsync(file, options with { MemoryBudget = Math.Min(_options.MemoryBudget, plan.BytesWith(1024 * _random.Next(3, 6), 4) + 2 * plan.StateBytes) });
        }

        private async Task AddImageAsync(ImageFile file)
        {
            var tokens = await ImageChannel.TokenizeAsync(_expert, file, ImageTokenLimits.Max, default);
            var session = new Session(_expert) { Images = _images };
            _images.Add(new(file, tokens));
            await session.StepAsync(0, tokens);
            session.Release();
            fresh.Images.AddRange(_expert.Images!.Cache.Find(tokens.AsSpan(ImageCells.Start(tokens)))!.Chunks);
        }

        /// <summary>A text goes on behind an image, and has no part of one.</summary>
        private static int[] ToLastToken(int[] text) => text[..(Array.FindLastIndex(text, token => !ImageCells.IsCell(token)) + 1)];

        private void End(Chat chat)
        {
            chat.Session.Release();
            _chats.Remove(chat);
            _texts.Add([.. chat.Text]);
        }

        /// <summary>A new conversation, a retry, a next turn, or an edit anywhere.</summary>
        private Step Begin(int[][] systems)
        {
            var earlier = _texts.Count == 0 ? systems[1] : _texts[^(1 + _random.Next(Math.Min(_texts.Count, 8)))];
            var question = fresh.Message(_random, _random.Next(3) == 0 ? _random.Next(200, 600) : _random.Next(6, 60));
            while (_images.Count > 0 && _random.Next(2) == 0)
                question = [.. _images[_random.Next(_images.Count)].Tokens, .. question];
            int[] prompt = _random.Next(7) switch
            {
                0 => question,
                1 or 2 => [.. systems[_random.Next(systems.Length)], .. question],
                3 => earlier,
                4 => [.. earlier, .. question],
                5 => [.. ToLastToken(earlier[..Math.Max(0, earlier.Length - _random.Next(6))]), .. question],
                _ => [.. ToLastToken(earlier[.._random.Next(earlier.Length)]), .. question],
            };
            prompt = ToLastToken(prompt[..Math.Min(prompt.Length, MaxTokens)]);
            _texts.Add(prompt);
            _chats.Add(new(NewSession(), [.. prompt]));
            return new(_chats[^1], From: 0, Scores: _random.Next(4) == 0 ? Math.Min(prompt.Length - ImageCells.End(prompt) - 1, 40) : 0, IsCancelled: _random.Next(5) == 0);
        }

        /// <summary>After the last step's drafts were rejected or not: a roll-back, drafts with a continuation, a long or a short step.</summary>
        private Step Next(Chat chat)
        {
            var kind = _random.Next(8);
            var kept = Math.Max(1 + ImageCells.End([.. chat.Text]), chat.Text.Count - _random.Next(1 + (kind == 0 ? 400 : chat.Drafts)));
            chat.Text.RemoveRange(kept, chat.Text.Count - kept);
            chat.Drafts = kind is 1 or 2 or 3 ? _random.Next(1, StepLimits.Drafts + 1) : 0;
            chat.Text.AddRange(kind == 4 ? fresh.Message(_random, _random.Next(100, 400)) : _random.GetItems(fresh.Letters, 1 + chat.Drafts));
            return new(chat, kept, Continuation: kind is 2 or 5 ? _random.Next(1, StepLimits.Drafts + 1) : 0, IsCancelled: kind == 4 && _random.Next(2) == 0);
        }

        /// <returns>Null: the expert has no room for it now.</returns>
        private async Task<Step?> AskAsync(Step step)
        {
            var (chat, from) = (step.Chat, step.From);
            if (step.IsCancelled)
                await CancelAsync(chat, from);
            for (; ; )
            {
                var reply = await chat.Session.StepAsync(from, [.. chat.Text[from..]], chat.Drafts, step.Scores, step.Continuation);
                if (reply.Status == StepStatus.Busy && _options.MemoryBudget > 0)
                    return null;
                if (reply.Status != StepStatus.NeedFrom)
                {
                    Assert.Equal(StepStatus.Ok, reply.Status);
                    return step;
                }
                Assert.InRange(reply.NeedFrom, 0, from - 1);
                from = reply.NeedFrom;
            }
        }

        /// <summary>Once the expert is within its second batch, unless the step ends before that.</summary>
        private async Task CancelAsync(Chat chat, int from)
        {
            using var cancellation = new CancellationTokenSource();
            var before = _expert.DecodedTokens;
            Task asking = chat.Session.StepAsync(from, [.. chat.Text[from..]], cancellationToken: cancellation.Token);
            while (!asking.IsCompleted && _expert.DecodedTokens == before)
                await Task.Yield();
            for (var pulse = _expert.Pulse; !asking.IsCompleted && _expert.Pulse == pulse;)
                await Task.Yield();
            await cancellation.CancelAsync();
            await asking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            Assert.True(asking.IsCanceled || chat.Session.Reply.Status != StepStatus.Failed);
        }

        private void Compare(Step? step, int round, int apart = 0)
        {
            if (step is null)
                return;
            var (reply, text) = (step.Chat.Session.Reply, step.Chat.Text.ToArray());
            var rows = fresh.LastRows(text, 1 + Math.Max(step.Chat.Drafts, step.Scores), apart);
            Assert.Equal((1 + step.Chat.Drafts, step.Scores), (reply.Distributions.Length, reply.Scores.Length));
            var off = 0d;
            for (var i = 1; i <= reply.Distributions.Length; i++)
                for (var entry = 0; entry < reply.Distributions[^i].Count; entry++)
                    if (rows[^i][reply.Distributions[^i].Ids[entry]] is var right and > -5)
                        off = Math.Max(off, Math.Abs(right - reply.Distributions[^i].LogProbabilities[entry]));
            for (var i = 1; i <= step.Scores; i++)
                if (rows[^(i + 1)][text[^i]] is var right and > -5)
                    off = Math.Max(off, Math.Abs(right - reply.Scores[^i]));
            // llama.cpp has another attention kernel for short batches. In rare texts the two differ by more than the usual rounding.
            if (off > Rounding && apart == 0)
            {
                Compare(step, round, apart: rows.Length);
                return;
            }
            Assert.True(off <= Rounding, $"Round {round}: {text.Length} tokens from {step.From}, {reply.Cached} cached, are off by {off:0.00}.");
            (_compared, _cached) = (_compared + 1, _cached + reply.Cached);
        }

        private enum Ending
        {
            Stop,
            Kill,
            Move,
            Damage,
        }

        private sealed record Step(Chat Chat, int From, int Scores = 0, int Continuation = 0, bool IsCancelled = false);

        private sealed class Chat(Session session, List<int> text)
        {
            public Session Session { get; set; } = session;

            public List<int> Text => text;

            /// <summary>Of its last step, at the end of the text.</summary>
            public int Drafts { get; set; }
        }
    }
}
