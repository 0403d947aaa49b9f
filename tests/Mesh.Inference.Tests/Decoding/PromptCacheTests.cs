using Mesh.Contracts.Steps;
using Mesh.Inference.Experts;
using Mesh.Inference.Native;
using Mesh.Inference.PromptCache;
using Mesh.Testing;
using Microsoft.Extensions.Time.Testing;

namespace Mesh.Inference.Tests.Decoding;

/// <summary>What several prompts begin with, kept on disk. Sessions are told apart by the tokens that they decode.</summary>
public sealed class PromptCacheTests(SharedCacheFixture fixture) : IClassFixture<SharedCacheFixture>, IDisposable
{
    private static readonly int[] System = Tokens(1, 300);

    private readonly TemporaryFolder _folder = new();
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UnixEpoch.AddYears(50));

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task The_third_prompt_that_begins_alike_makes_an_entry_that_outlives_the_expert()
    {
        await MakeAsync(System, sessions: 2);
        Assert.Empty(Files());
        await MakeAsync(System);
        var file = Assert.Single(Files());
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
        await using var expert = await LoadAsync();
        Assert.Equal(20, await AskAsync(expert, [.. System, .. Tokens(9, 20)]));
        Assert.Equal(30, await AskAsync(expert, [.. System, .. Tokens(10, 30)]));
        // A part of it is of use too.
        Assert.Equal(70, await AskAsync(expert, [.. System[..250], .. Tokens(11, 70)]));
    }

    [Fact, Trait("Tier", "Full")]
    public async Task Turns_of_a_chat_and_repeated_prompts_make_none()
    {
        await using (var expert = await LoadAsync())
            for (var (turn, chat) = (0, System); turn < 5; turn++, chat = [.. chat, .. Tokens(turn, 20)])
                for (var again = 0; again < 2; again++)
                    await AskAsync(expert, chat);
        Assert.Empty(Files());
    }

    [Fact, Trait("Tier", "Full")]
    public async Task Sessions_that_begin_at_once_after_a_restart_share_one_entry()
    {
        await MakeAsync(System);
        await using var expert = await LoadAsync();
        var other = Tokens(50, 40);
        await Task.WhenAll([AskAsync(expert, other), .. Enumerable.Range(20, 8).Select(n => AskAsync(expert, [.. System, .. Tokens(n, 20)]))]);
        Assert.Equal(other.Length + 8 * 20, expert.DecodedTokens);
    }

    [Theory, Trait("Tier", "Full")]
    [InlineData(8), InlineData(12), InlineData(1000), InlineData(-5000)]
    public async Task A_damaged_file_is_computed_anew(int at)
    {
        await MakeAsync(System);
        var file = Files().Single();
        var bytes = await File.ReadAllBytesAsync(file);
        bytes[at < 0 ? bytes.Length + at : at] ^= 0x41;
        await File.WriteAllBytesAsync(file, bytes);
        await AssertComputedAnewAsync();
    }

    [Theory, InlineData(10), InlineData(50_000), Trait("Tier", "Full")]
    public async Task A_file_that_was_cut_short_is_computed_anew(int length)
    {
        await MakeAsync(System);
        await using (var file = File.OpenWrite(Files().Single()))
            file.SetLength(length);
        await AssertComputedAnewAsync();
    }

    [Fact, Trait("Tier", "Full")]
    public async Task A_sound_file_with_the_state_of_another_text_is_found_out()
    {
        await MakeAsync(System);
        var mine = Files().Single();
        await MakeAsync(Tokens(70, 300));
        var other = Files().Single(f => f != mine);
        Rewrite(mine, stateOf: other);
        File.Delete(other);
        await AssertComputedAnewAsync();
    }

    [Fact]
    public async Task Another_model_or_context_leaves_it_alone_and_does_not_use_it()
    {
        await MakeAsync(System);
        var mine = Files().Single();
        await using (var expert = await LoadAsync(model: "code"))
            Assert.Equal(320, await DecodedAsync(expert, [.. System, .. Tokens(9, 20)]));
        await using (var expert = await LoadAsync(o => o with { MaxContext = 400 }))
            Assert.Equal(320, await DecodedAsync(expert, [.. System, .. Tokens(9, 20)]));
        Assert.Equal([mine], Files());
    }

    [Fact, Trait("Tier", "Full")]
    public async Task Those_unused_for_longest_make_room_for_others()
    {
        int[][] systems = [Tokens(1, 300), Tokens(2, 300), Tokens(3, 300)];
        await MakeAsync(systems[0]);
        var most = new FileInfo(Files().Single()).Length * 5 / 2;
        await MakeAsync(systems[1], most);
        await using (var expert = await LoadAsync(o => o with { PromptCacheBytes = most }))
            Assert.Equal(20, await AskAsync(expert, [.. systems[0], .. Tokens(9, 20)]));
        await MakeAsync(systems[2], most);
        Assert.Equal(2, Files().Length);
        await using (var expert = await LoadAsync(o => o with { PromptCacheBytes = most }))
        {
            Assert.Equal(20, await AskAsync(expert, [.. systems[0], .. Tokens(9, 20)]));
            Assert.Equal(320, await AskAsync(expert, [.. systems[1], .. Tokens(9, 20)]));
            Assert.Equal(20, await AskAsync(expert, [.. systems[2], .. Tokens(9, 20)]));
        }
        await MakeAsync(systems[1], most: 1000);
        Assert.Empty(Files());
    }

    [Fact, Trait("Tier", "Full")]
    public async Task Nothing_is_kept_where_sessions_share_nothing_or_the_settings_say_so()
    {
        Func<InferenceOptions, InferenceOptions>[] without =
            [o => o with { Deterministic = true }, o => o with { CacheBytes = 256 << 20, Threads = null }, o => o with { PromptCacheBytes = 0 },
                o => o with { PromptCacheFolder = null }];
        foreach (var with in without)
        {
            await using var expert = await LoadAsync(with);
            for (var n = 0; n < 4; n++)
                await AskAsync(expert, [.. System, .. Tokens(n + 2, 20)]);
        }
        Assert.Empty(Files());
    }

    [Fact]
    public async Task A_folder_that_cannot_be_made_ends_no_start()
    {
        await using var expert = await LoadAsync(o => o with { PromptCacheFolder = _folder.Write("file", "") });
        Assert.Equal(320, await AskAsync(expert, [.. System, .. Tokens(2, 20)]));
    }

    private async Task AssertComputedAnewAsync()
    {
        await using (var expert = await LoadAsync())
            for (var n = 0; n < 3; n++)
                Assert.Equal(n == 0 ? 320 : 20, await AskAsync(expert, [.. System, .. Tokens(n + 30, 20)]));
        await using var next = await LoadAsync();
        Assert.Equal(20, await AskAsync(next, [.. System, .. Tokens(9, 20)]));
    }

    private static void Rewrite(string file, string stateOf)
    {
        var (mine, other) = (File.ReadAllBytes(file), File.ReadAllBytes(stateOf));
        var identity = mine.AsSpan(12, PromptCacheFile.IdentityBytes);
        var head = PromptCacheFile.ReadHead(new MemoryStream(mine), identity, int.MaxValue);
        using NativeBlock state = PromptCacheFile.ReadState(new MemoryStream(other), identity, int.MaxValue);
        using var stream = File.Create(file);
        PromptCacheFile.Write(stream, identity, head, state);
    }

    /// <summary>As <see cref="DecodedAsync"/>, and the answer is as that of a model that shares nothing.</summary>
    private async Task<long> AskAsync(LlamaExpert expert, int[] prompt)
    {
        var answer = new SparseDistribution();
        var decoded = await DecodedAsync(expert, prompt, answer);
        // The bare model is not for several threads.
        lock (fixture.Bare)
            Session.AssertNear(fixture.Bare.LogProbabilities(prompt)[^1], answer);
        return decoded;
    }

    /// <returns>Tokens that were decoded for it.</returns>
    private static async Task<long> DecodedAsync(LlamaExpert expert, int[] prompt, SparseDistribution? answer = null)
    {
        var before = expert.DecodedTokens;
        var session = new Session(expert);
        Assert.Equal(StepStatus.Ok, (await session.StepAsync(0, prompt)).Status);
        answer?.CopyFrom(session.Reply.Distributions[0]);
        session.Release();
        return expert.DecodedTokens - before;
    }

    private async Task MakeAsync(int[] system, long most = 1 << 30, int sessions = 3)
    {
        await using var expert = await LoadAsync(o => o with { PromptCacheBytes = most });
        for (var n = 0; n < sessions; n++)
            await DecodedAsync(expert, [.. system, .. Tokens(n + 2, 20)]);
    }

    private Task<LlamaExpert> LoadAsync(Func<InferenceOptions, InferenceOptions>? with = null, string model = "arithmetic")
    {
        _time.Advance(TimeSpan.FromMinutes(1));
        var options = ArithmeticFixture.SharedCache with { PromptCacheFolder = _folder.Path, Threads = 1, Time = _time };
        return Session.LoadAsync(TestModels.Embedded(model), with?.Invoke(options) ?? options);
    }

    private string[] Files() => Directory.GetFiles(_folder.Path);

    private static int[] Tokens(int seed, int count)
    {
        var random = new Random(seed);
        return [seed, .. Enumerable.Range(1, count - 1).Select(_ => random.Next(4096))];
    }
}
