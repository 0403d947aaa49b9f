using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Fieldprint.Audits;
using Mesh.Fieldprint.Records;
using Mesh.Inference;
using Mesh.Testing;

namespace Mesh.Fieldprint.Tests.Audits;

/// <summary>With a model as people run them and the built-in band: nobody honest is accused, whatever computes his answers, and gross lies are found in one session.</summary>
[Trait("Suite", "Full")]
public sealed class LargerModelTests : IClassFixture<LargerModels>
{
    /// <summary>The answers of one session.</summary>
    private const int Length = 32;

    private const string Text =
        "The parcel left our warehouse on Monday; it should arrive by the end of the week. If it does not, please call us, and we will send another one at once. Keep the receipt.";

    private readonly LargerModels _models;

    public LargerModelTests(LargerModels models)
    {
        TestData.Need(TestData.SmolLm);
        _models = models;
    }

    /// <summary>Sessions of 32 answers that were recorded with these kernels; whatever this machine has audits them.</summary>
    [SkippableTheory, InlineData("x64"), InlineData("sse42"), InlineData("ivybridge"), InlineData("haswell")]
    public async Task Other_kernels_are_honest(string kernels) => AssertHonest(await AuditAsync(kernels));

    [SkippableTheory, InlineData(1), InlineData(16)]
    public async Task The_meshs_kernels_and_ggmls_do_not_accuse_each_other(int perStep)
    {
        OwnKernels.SkipIfMissing();
        var (ours, theirs) = (await _models.LoadAsync(_models.Declared), await _models.LoadAsync(_models.Declared, KernelSource.Ggml));
        Assert.Equal(("mesh", "ggml"), (ours.Card.Kernels![..4], theirs.Card.Kernels![..4]));
        var text = _models.Tokenizer.Encode(Text).AsMemory(0, Length);
        foreach (var (answers, audits) in new[] { (ours, theirs), (theirs, ours) })
            AssertHonest(await _models.AuditAsync(new(), await TextSession.RecordAsync(answers, text, perStep, perStep), audits));
    }

    [SkippableTheory, InlineData(1, 1), InlineData(2, 16), Trait("Suite", "Full")]
    public async Task Other_batch_shapes_and_threads_are_honest(int threads, int perStep) =>
        AssertHonest(await AuditAsync(await _models.LoadAsync(_models.Declared, threads), perStep));

    /// <summary>Recorded from copies of the model: one without its 16th layer of 30, and one that was trained on.</summary>
    [SkippableTheory, InlineData("skipped-layer"), InlineData("trained-on")]
    public async Task Another_model_is_found(string recording) => Assert.Equal(AuditVerdict.Breach, (await AuditAsync(recording)).Verdict);

    public static TheoryData<string> Lies =>
        ["half the temperature", "twice the temperature", "a pushed token", "a stale cache", "a copied answer", "a random answer", "a constant answer", "certain scores"];

    [SkippableTheory, MemberData(nameof(Lies))]
    public async Task A_gross_lie_is_found(string lie)
    {
        var honest = _models.Expert;
        var (random, first) = (new Random(1), (SparseDistribution?)null);
        var liar = lie switch
        {
            "half the temperature" => new Liar(honest, Liar.Temperature(0.5f)),
            "twice the temperature" => new Liar(honest, Liar.Temperature(2)),
            "a pushed token" => new Liar(honest, Liar.Push(nats: 3, share: 1, random)),
            "a stale cache" => new Liar(honest, read: (position, token) => position is >= 8 and < 12 ? 300 + position : token),
            "a copied answer" => new Liar(honest, copied: new Liar(await _models.LoadAsync(_models.Declared), read: (position, token) => position < 24 ? 300 + position : token)),
            "a random answer" => new Liar(honest, said => Say(said, random.Next(40_000))),
            "a constant answer" => new Liar(honest, said => said.CopyFrom(first ??= Copy(said))),
            _ => new Liar(honest, score: _ => 0),
        };
        Assert.Equal(AuditVerdict.Breach, (await AuditAsync(liar, perStep: 16)).Verdict);
    }

    private async Task<AuditTest> AuditAsync(IExpertChannel expert, int perStep) =>
        await _models.AuditAsync(new(), await TextSession.RecordAsync(expert, _models.Tokenizer.Encode(Text).AsMemory(0, Length), perStep, perStep));

    private Task<AuditTest> AuditAsync(string recording) =>
        _models.AuditAsync(new(), SessionEvidence.Load(Path.Combine(AppContext.BaseDirectory, "Recordings", $"{recording}.json")).Steps);

    private static void AssertHonest(AuditTest test)
    {
        Assert.Equal(AuditVerdict.Honest, test.Verdict);
        Assert.InRange(Math.Max(test.Distributions.Peak, test.Scores.Peak), 0, 10);
    }

    private static SparseDistribution Copy(SparseDistribution said)
    {
        var copy = new SparseDistribution();
        copy.CopyFrom(said);
        return copy;
    }

    private static void Say(SparseDistribution said, int token)
    {
        said.Clear();
        said.Add(token, MathF.Log(0.9f));
        said.Tail = 0.1f;
    }
}
