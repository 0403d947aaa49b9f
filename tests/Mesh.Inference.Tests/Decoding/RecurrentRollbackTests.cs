using System.Runtime.InteropServices;
using Mesh.Contracts.Experts;
using Mesh.Inference.Decoding;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;
using Mesh.Testing.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Inference.Tests.Decoding;

/// <summary>Drives a context without any regard for llama.cpp's rules on snapshots.</summary>
public sealed class RecurrentRollbackTests
{
    public static TheoryData<string> Families => ["qwen35", "qwen35moe", "lfm2", "nemotron_h", "granitehybrid"];

    [SkippableTheory, MemberData(nameof(Families)), Trait("Suite", "Full")]
    public void Whatever_comes_before_or_after_a_cut_it_succeeds_and_gives_a_fresh_reading(string family)
    {
        using var fresh = new FreshReader(TodayModels.Path(family));
        using var batch = new BatchBuffer(128);
        var spec = new ExpertSpec { Id = ExpertId.Parse("test"), ModelPath = TodayModels.Path(family) };
        using var model = LlamaModel.Load(spec, new() { Threads = 1 }, NullLogger.Instance, null, default);
        var plan = model.Plan with { HasDrafter = true };
        using var context = new DecodeContext(model.Weights, spec, plan, model.Options, new(), NullLogger.Instance);
        var (random, drafts, main) = (new Random(1), new int[4], 0);
        List<int>[] texts = [[], [], [], []];
        for (var round = 0; round < 600; round++)
        {
            var other = (main + random.Next(1, 4)) % 4;
            switch (random.Next(16))
            {
                case 0:
                    Replace(other, texts[main]);
                    context.Share(main, other);
                    break;
                case 1 when texts[main].Count > 0:
                    Replace(other, texts[main]);
                    using (var saved = context.Save(main))
                        Assert.True(context.Restore(other, saved));
                    break;
                case 2:
                    Assert.True(context.Grow(context.Cells + 256, context.Sequences));
                    break;
                case 3:
                    main = other;
                    break;
                case 4 or 5 or 6:
                    Decode([.. random.GetItems([0, 1, 2, 3], 3).Distinct()]);
                    break;
                case 7 or 8 or 9:
                    Cut(main);
                    break;
                default:
                    Decode([main]);
                    break;
            }
        }

        void Replace(int id, List<int> text)
        {
            context.Clear(id);
            (texts[id], drafts[id]) = ([.. text], 0);
        }

        void Cut(int id)
        {
            var length = texts[id].Count > 60 ? 0 : texts[id].Count - random.Next(drafts[id] + 1);
            // Now and then it asks for more than was announced. That may be refused, but must not be wrong.
            if (random.Next(8) == 0 && length > 0 && context.CanCut(id, texts[id].Count, length - 1))
                length--;
            Assert.True(context.TryCut(id, texts[id].Count, length));
            CollectionsMarshal.SetCount(texts[id], length);
            drafts[id] = 0;
        }

        void Decode(int[] ids)
        {
            batch.Clear();
            var rows = new int[4];
            foreach (var id in ids)
            {
                Cut(id);
                drafts[id] = random.Next(random.Next(5) == 0 ? 17 : 4);
                context.ExpectDrafts(id, texts[id].Count + 1);
                for (var i = 0; i <= drafts[id]; i++)
                {
                    texts[id].Add(fresh.Letters[random.Next(26)]);
                    batch.Add(texts[id][^1], texts[id].Count - 1, id, output: i == 0);
                }
                rows[id] = batch.Count - 1 - drafts[id];
            }
            Assert.Equal(DecodeResult.Ok, context.Decode(batch, ids.Length, ids[0]));
            foreach (var id in ids)
            {
                var right = fresh.LastRows([.. texts[id][..^drafts[id]]])[0];
                var found = BareLoop.LogSoftmax(context.Logits(rows[id], right.Length));
                Assert.InRange(right.Zip(found).Where(pair => pair.First > -5).Max(pair => Math.Abs(pair.First - pair.Second)), 0, 0.15);
            }
        }
    }
}
