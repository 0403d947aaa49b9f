using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Inference.Decoding;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;
using Mesh.Inference.PromptCache;
using Mesh.Inference.Tests.Gguf;
using Mesh.Testing;
using Mesh.Testing.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Inference.Tests.Decoding;

/// <summary>Sliding layers in full batches of two sessions, while a third has drafts. The test is the decode loop, so timing has no part in it.</summary>
public sealed class SharedBatchTests
{
    private const int Sessions = 4, Rounds = 12, MaxShortStep = 100;

    [SkippableTheory, InlineData("gpt-oss", 1), InlineData("lfm2", 2), Trait("Suite", "Full")]
    public void A_full_batch_keeps_every_window(string family, int seed)
    {
        var (options, tiny) = (new InferenceOptions { Threads = 1, MaxSequences = Sessions }, TodayModels.Path(family));
        // With a window, LFM2 has both recurrent and sliding layers.
        using var file = new TemporaryFile().Write(family == "lfm2" ? new GgufBytes(tiny).And("lfm2.attention.sliding_window", 128u) : File.ReadAllBytes(tiny));
        using var fresh = new FreshReader(file.Path);
        using var model = LlamaModel.Load(new() { Id = ExpertId.Parse("test"), ModelPath = file.Path }, options, NullLogger.Instance, null, default);
        using var context = new DecodeContext(model.Weights, model.Spec, model.Plan, options, new(), NullLogger.Instance);
        using var store = new BlockStore(0, context.Memory, TimeProvider.System);
        using var table = new SequenceTable(context, Sessions, 8192, 16, options, store, CheckpointPlaces.Of(model.Weights));
        using var batch = new BatchBuffer(context.BatchTokens);
        var plan = new BatchPlan(batch, options, alone: false, model.Plan.MostOutputs, new(), BatchCost.Fixed, context.Memory);
        var sequences = Enumerable.Range(0, Sessions).Select(_ => table.Allocate(new StepRequest { Session = SessionId.New() })!).ToArray();
        var random = new Random(seed);

        for (var round = 0; round < Rounds; round++)
        {
            random.Shuffle(sequences);
            sequences[^1].HasDrafts = true;
            var tokens = random.Next(2, MaxShortStep);
            List<StepWork> running = [Work(sequences[0], tokens, rows: tokens), Work(sequences[1], batch.Capacity - tokens, rows: 1)];
            while (running.Count > 0)
            {
                plan.Build(running);
                table.Reserve(plan.Coming);
                var isPinned = table.PinDraftWindows(batch.Count);
                var result = context.Decode(batch, plan.Works, running[0].Sequence!.Id);
                if (isPinned)
                    context.Unpin();
                Assert.Equal(DecodeResult.Ok, result);
                running.FindAll(work => work.BatchCount > 0).ForEach(Check);
                running.RemoveAll(work => work.BatchCount > 0);
            }
        }

        StepWork Work(Sequence sequence, int tokens, int rows)
        {
            var (request, end) = (new StepRequest(), sequence.Length + tokens);
            request.Reset(sequence.Session, 1, sequence.Length);
            request.Append(fresh.Message(random, tokens));
            return new() { Request = request, Sequence = sequence, Next = sequence.Length, End = end, FirstRow = end - rows };
        }

        void Check(StepWork work)
        {
            Assert.Equal(work.Request.TokenCount, work.BatchCount);
            foreach (var token in work.Request.Tokens)
                work.Sequence!.Append(token);
            var rows = fresh.LastRows(work.Sequence!.Tokens, work.End - work.FirstRow);
            var found = BareLoop.LogSoftmax(context.Logits(work.BatchStart + work.BatchCount - rows.Length, rows[0].Length));
            Assert.All(rows[0].Zip(found).Where(pair => pair.First > -5), pair => Assert.Equal(pair.First, pair.Second, Session.Noise));
        }
    }
}
