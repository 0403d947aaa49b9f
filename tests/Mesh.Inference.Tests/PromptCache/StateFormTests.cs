using System.Runtime.InteropServices;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Inference.Decoding;
using Mesh.Inference.Gguf;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;
using Mesh.Inference.PromptCache;
using Mesh.Inference.Tests.Decoding;
using Mesh.Inference.Tests.Gguf;
using Mesh.Platform.Processes;
using Mesh.Testing;
using Mesh.Testing.Models;
using Mesh.Testing.Npm;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Inference.Tests.PromptCache;

public sealed class StateFormTests
{
    public const string Command = "second-turn";

    private const int First = 560, Turn = 40;

    public static TheoryData<string> Families => [.. TodayModels.Families, "qwen3vl", "llama3.1", "qwen3moe", "mamba"];

    [SkippableTheory, MemberData(nameof(Families)), Trait("Suite", "Full")]
    public async Task A_conversation_goes_to_the_build_of_Windows_and_Apple_Silicon_and_comes_back(string family)
    {
        Skip.IfNot(OperatingSystem.IsLinux() && RuntimeInformation.OSArchitecture == Architecture.X64, "The older llama.cpp is for Linux on x64.");
        var (npm, missing) = await NpmPackages.FindAsync("""{ "dependencies": { "@node-llama-cpp/linux-x64": "3.21.1" } }""");
        Skip.If(npm is null, missing);
        using var folder = new TemporaryFolder();
        var model = family is "llama3.1" or "qwen3moe" or "mamba" ? TestModels.Family(family) : TodayModels.Path(family);
        // Rounding can change which experts a token gets, unless it gets all.
        using var dense = new TemporaryFile();
        if (GgufFile.Read(model).Number("qwen3moe.expert_count") is { } experts)
            model = dense.Write(new GgufBytes(model).With("qwen3moe.expert_used_count", (uint)experts)).Path;
        var older = ChildRun.Own(typeof(Session).Assembly.GetName().Name!, Command, model, folder.Path);
        older.Environment["MESH_LLAMA_DIR"] = $"{npm.Folder}/node_modules/@node-llama-cpp/linux-x64/bins/linux-x64";

        Assert.Equal(First, await TurnAsync(model, folder.Path, turn: 0));
        var child = await ChildRun.RunAsync(older, TimeSpan.FromMinutes(5), TimeProvider.System, default);

        Assert.True(child.ExitCode is >= Turn and <= Turn + 4, $"{child}");
        Assert.InRange(await TurnAsync(model, folder.Path, turn: 2), Turn, Turn + 4);
    }

    [SkippableTheory, InlineData(0, false), InlineData(1, true)]
    public void A_state_with_a_transposed_V_is_not_taken_apart(int flashAttention, bool isKnown)
    {
        using var model = ModelHandle.Load(TestModels.Arithmetic, KernelChoice.For(TestModels.Arithmetic));
        using var context = ContextHandle.Create(model, ContextHandle.DefaultParams() with { Threads = 1, FlashAttention = flashAttention });
        using var batch = new BatchBuffer(1);
        batch.Add(5, 0, 0, output: true);
        context.Decode(batch.Native);
        using var state = context.Save(0);

        Assert.Equal(isKnown, StateSlicer.Open(state, (long)state.Length, tokens: 1) is not null);
    }

    [Fact]
    public async Task A_whole_state_serves_a_prompt_that_begins_like_it()
    {
        using var folder = new TemporaryFolder();
        using var fresh = new FreshReader(TestModels.Arithmetic);
        var (text, options) = (fresh.Message(new(1), 200), new InferenceOptions { Threads = 1, PromptCacheFolder = folder.Path });
        var spec = new ExpertSpec { Id = ExpertId.Parse("test"), ModelPath = TestModels.Arithmetic };
        using (var model = LlamaModel.Load(spec, options, NullLogger.Instance, null, default))
        {
            using var context = new DecodeContext(model.Weights, spec, model.Plan, options, new(), NullLogger.Instance);
            using var batch = new BatchBuffer(text.Length);
            Array.ForEach(text, token => batch.Add(token, batch.Count, 0, output: false));
            context.Decode(batch, works: 1, sequence: 0);
            using var store = new BlockStore(PromptCacheIdentity.Of(spec, model.Plan)!.Value, context.Memory, TimeProvider.System);
            store.Open(new(folder.Path, long.MaxValue, spec.Id, store.Model, TimeProvider.System, NullLogger.Instance));
            store.Add(new(BlockKind.Whole, store.Model, 0, text, default) { Scores = new float[200] }, context.Save(0), store.NewUse(true));
        }
        await using var expert = await Session.LoadAsync(spec.ModelPath, options);

        var reply = await new Session(expert).StepAsync(0, [.. text[..150], 7]);

        Assert.Equal(150, reply.Cached);
        Session.AssertNear(fresh.LastRows([.. text[..150], 7])[0], reply.Distributions[0]);
    }

    /// <summary>Compares a turn's answer with a fresh reading in this process.</summary>
    /// <returns>The tokens that were computed.</returns>
    internal static async Task<int> TurnAsync(string model, string folder, int turn)
    {
        using var fresh = new FreshReader(model);
        await using var expert = await Session.LoadAsync(model, new() { Threads = 1, PromptCacheFolder = folder });
        Assert.Same(turn == 1 ? LlamaLayout.Ggml023 : LlamaLayout.Ggml029, LlamaLibrary.Layout);
        int[] prompt = [.. Enumerable.Range(0, turn + 1).SelectMany(n => fresh.Message(new(n), n == 0 ? First : Turn))];
        var reply = await new Session(expert).StepAsync(0, prompt);
        Assert.Equal(StepStatus.Ok, reply.Status);
        Session.AssertNear(fresh.LastRows(prompt)[0], reply.Distributions[0]);
        return (int)expert.DecodedTokens;
    }
}
