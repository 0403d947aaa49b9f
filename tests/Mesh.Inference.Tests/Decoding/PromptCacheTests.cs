using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Inference.Experts;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;
using Mesh.Inference.PromptCache;
using Mesh.Testing;

namespace Mesh.Inference.Tests.Decoding;

/// <summary>Conversations on disk. Sessions are told apart by the tokens that they decode.</summary>
public sealed class PromptCacheTests(PromptCacheTests.Reference reference) : IClassFixture<PromptCacheTests.Reference>, IDisposable
{
    private static readonly int[] System = Tokens(1, 300);

    private readonly TemporaryFolder _folder = new();
    private readonly TestClock _time = new(DateTimeOffset.UnixEpoch.AddYears(50));

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_conversation_outlives_the_expert_in_files_of_its_owner()
    {
        await MakeAsync(System);
        Assert.Equal(2, Files().Length);
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Files()[0]));

        await using var expert = await LoadAsync(o => o with { MaxContext = 400 });
        Assert.Equal(70, await AskAsync(expert, [.. System[..250], .. Tokens(11, 70)]));
        Assert.Equal(20, await AskAsync(expert, [.. System, .. Tokens(9, 20)]));
    }

    [Fact]
    public async Task An_idle_conversation_is_saved_and_a_turn_writes_only_its_last_block()
    {
        await using var expert = await LoadAsync();
        await AskAsync(expert, System);
        Assert.Empty(Files());
        await IdleUntilAsync(() => Files().Length == 2);
        var (first, last) = (Files()[0], Files()[1]);
        // Writing the first block again would mend this.
        File.AppendAllText(first, "!");
        var length = new FileInfo(first).Length;

        await AskAsync(expert, [.. System, .. Tokens(9, 20)]);
        await IdleUntilAsync(() => !File.Exists(last));

        Assert.Equal((2, length), (Files().Length, new FileInfo(first).Length));
        using (var file = File.OpenWrite(first))
            file.SetLength(length - 1);
        await using var afterKill = await LoadAsync();
        Assert.Equal(10, await AskAsync(afterKill, [.. System, .. Tokens(9, 20), .. Tokens(10, 10)]));
    }

    [Fact]
    public async Task Files_expire_after_a_week_without_use_and_others_files_stay()
    {
        var (old, others) = (_folder.Write($"{0:x16}-{0:x32}.anchor", "of an earlier release"), _folder.Write("notes.txt", ""));
        File.SetLastWriteTimeUtc(old, _time.GetUtcNow().UtcDateTime);
        File.SetLastWriteTimeUtc(others, DateTime.UnixEpoch);
        await MakeAsync(System);
        await MakeAsync(Tokens(2, 300));
        _time.Advance(TimeSpan.FromDays(6));
        await MakeAsync(System);
        _time.Advance(TimeSpan.FromDays(2));

        await using var expert = await LoadAsync();
        Assert.Equal(1, await AskAsync(expert, System));
        Assert.Equal(300, await AskAsync(expert, Tokens(2, 300)));
        Assert.Equal((false, true), (File.Exists(old), File.Exists(others)));
    }

    [Fact]
    public async Task A_running_expert_does_not_write_again_what_was_cleared()
    {
        await MakeAsync(System);
        await using (var expert = await LoadAsync())
        {
            await AskAsync(expert, Tokens(2, 300));
            new PromptCacheFolder(_folder.Path, _time).Clear();
        }
        Assert.Empty(Files());
        await AssertComputedAnewAsync();
    }

    [Fact]
    public async Task An_evicted_session_goes_on_without_reading_again()
    {
        await using var expert = await LoadAsync(o => o with { CacheBytes = 1, PromptCacheFolder = null });
        var session = new Session(expert);
        await session.StepAsync(0, System);
        await new Session(expert).StepAsync(0, Tokens(2, 400));
        Assert.Equal(StepStatus.NeedFrom, (await session.StepAsync(300, [9])).Status);

        var reply = await session.StepAsync(0, [.. System, 9]);

        Session.AssertNear(reference.After([.. System, 9]), reply.Distributions[0]);
        Assert.Equal(701, expert.DecodedTokens);
    }

    [Fact]
    public async Task A_damaged_block_costs_only_the_text_from_there_on()
    {
        await MakeAsync(System);
        var bytes = await File.ReadAllBytesAsync(Files()[1]);
        bytes[^1] ^= 1;
        await File.WriteAllBytesAsync(Files()[1], bytes);

        await using var expert = await LoadAsync();
        Assert.Equal(300 - BlockIndex.BlockTokens, await AskAsync(expert, System));
    }

    [Fact]
    public async Task A_disk_that_stops_taking_files_costs_nothing_while_the_expert_runs()
    {
        var folder = Path.Combine(_folder.Path, "cache");
        await using var expert = await LoadAsync(o => o with { PromptCacheFolder = folder });
        await AskAsync(expert, System);
        Directory.Delete(folder);
        _folder.Write("cache", "");
        await AskAsync(expert, Tokens(2, 300));
        _time.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal(1, await AskAsync(expert, System));
    }

    [Fact]
    public async Task A_file_stays_if_its_longer_successor_cannot_be_written()
    {
        await MakeAsync(System[..250]);
        var successor = Assert.Single(Files());
        File.Delete(successor);
        await MakeAsync(System[..200]);
        Directory.CreateDirectory(successor);

        await MakeAsync(System[..250]);

        await using var expert = await LoadAsync();
        Assert.Equal(50, await AskAsync(expert, System[..250]));
    }

    /// <summary>The clock stands still, so only the decode thread can have a file written, and it waits for that.</summary>
    [Theory, InlineData(true), InlineData(false)]
    public async Task Where_memory_is_short_the_disk_is_awaited_only_while_no_answer_runs(bool isAnswering)
    {
        var options = ArithmeticFixture.SharedCache with { Threads = 1, CacheBytes = 1, MaxSequences = 4, Neighbours = int.MaxValue };
        var least = LlamaModel.Inspect(new() { Id = ExpertId.Parse("test"), ModelPath = TestModels.Arithmetic }, options).MemoryBytes;
        await using var expert = await LoadAsync(o => options with { PromptCacheFolder = o.PromptCacheFolder, Time = _time, MemoryBudget = least + (64 << 10) });
        var stream = new Session(expert);
        if (isAnswering)
            await stream.StepAsync(0, Tokens(3, 10));

        await AskAsync(expert, Tokens(1, 400));
        await AskAsync(expert, Tokens(2, 20));

        Assert.Equal(isAnswering, Files().Length == 0);
        if (isAnswering)
            Assert.Equal(StepStatus.Ok, (await stream.StepAsync(10, [9])).Status);
    }

    [Fact]
    public async Task The_files_of_one_model_can_be_deleted()
    {
        await MakeAsync(System);
        var folder = new PromptCacheFolder(_folder.Path, _time);
        folder.Clear(ExpertId.Parse("tes"));
        Assert.Equal(2, Files().Length);
        folder.Clear(ExpertId.Parse("test"));
        Assert.Empty(Files());
    }

    [Fact, Trait("Suite", "Full")]
    public async Task Sessions_that_begin_at_once_after_a_restart_share_one_entry()
    {
        await MakeAsync(System);
        await using var expert = await LoadAsync();
        var other = Tokens(50, 40);
        await Task.WhenAll([AskAsync(expert, other), .. Enumerable.Range(20, 8).Select(n => AskAsync(expert, [.. System, .. Tokens(n, 20)]))]);
        Assert.Equal(other.Length + 8 * 20, expert.DecodedTokens);
    }

    [Theory, Trait("Suite", "Full")]
    [InlineData(8), InlineData(12), InlineData(1000), InlineData(-5000)]
    public async Task A_damaged_file_is_computed_anew(int at)
    {
        await MakeAsync(System);
        var file = Files()[0];
        var bytes = await File.ReadAllBytesAsync(file);
        bytes[at < 0 ? bytes.Length + at : at] ^= 0x41;
        await File.WriteAllBytesAsync(file, bytes);
        await AssertComputedAnewAsync();
    }

    [Theory, InlineData(10), InlineData(50_000), Trait("Suite", "Full")]
    public async Task A_file_that_was_cut_short_is_computed_anew(int length)
    {
        await MakeAsync(System);
        await using (var file = File.OpenWrite(Files()[0]))
            file.SetLength(length);
        await AssertComputedAnewAsync();
    }

    [Fact, Trait("Suite", "Full")]
    public async Task A_sound_file_with_the_state_of_another_text_is_found_out()
    {
        await MakeAsync(System);
        var mine = Files();
        await MakeAsync(Tokens(70, 300));
        File.Move(Files().Except(mine).First(), mine[0], overwrite: true);

        await AssertComputedAnewAsync();
    }

    [Fact]
    public async Task Another_model_or_cache_type_leaves_it_alone_and_does_not_use_it()
    {
        await MakeAsync(System);
        var mine = Files();

        await using (var expert = await LoadAsync(model: "code"))
            Assert.Equal(300, await DecodedAsync(expert, System));
        foreach (var decoded in new[] { 300, 1 })
            await using (var expert = await LoadAsync(o => o with { CacheType = "q8_0" }))
                Assert.Equal(decoded, await AskAsync(expert, System));

        Assert.Empty(mine.Except(Files()));
    }

    [Fact, Trait("Suite", "Full")]
    public async Task Those_unused_for_longest_make_room_for_others()
    {
        int[][] systems = [Tokens(1, 300), Tokens(2, 300), Tokens(3, 300)];
        await MakeAsync(systems[0]);
        var most = Files().Sum(file => new FileInfo(file).Length) * 9 / 4;
        await MakeAsync(systems[1], most);
        await using (var expert = await LoadAsync(o => o with { PromptCacheBytes = most }))
            Assert.Equal(20, await AskAsync(expert, [.. systems[0], .. Tokens(9, 20)]));
        await MakeAsync(systems[2], most);
        Assert.InRange(Files().Sum(file => new FileInfo(file).Length), 1, most);
        await using (var expert = await LoadAsync(o => o with { PromptCacheBytes = most }))
        {
            Assert.Equal(20, await AskAsync(expert, [.. systems[0], .. Tokens(10, 20)]));
            Assert.Equal(320, await AskAsync(expert, [.. systems[1], .. Tokens(9, 20)]));
            Assert.Equal(20, await AskAsync(expert, [.. systems[2], .. Tokens(9, 20)]));
        }
        await MakeAsync(systems[1], most: 1000);
        Assert.Empty(Files());
    }

    [Fact, Trait("Suite", "Full")]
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

    private async Task IdleUntilAsync(Func<bool> holds)
    {
        using var watch = SignalSources.Watch(_folder.Path);
        await _time.RunUntilAsync(holds, _ => true, "the conversation is saved");
    }

    /// <summary>As <see cref="DecodedAsync"/>, and the answer is as that of a model that shares nothing.</summary>
    private async Task<long> AskAsync(LlamaExpert expert, int[] prompt)
    {
        var answer = new SparseDistribution();
        var decoded = await DecodedAsync(expert, prompt, answer);
        Session.AssertNear(reference.After(prompt), answer);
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

    private async Task MakeAsync(int[] system, long most = 10L << 30)
    {
        await using var expert = await LoadAsync(o => o with { PromptCacheBytes = most });
        await DecodedAsync(expert, system);
    }

    private Task<LlamaExpert> LoadAsync(Func<InferenceOptions, InferenceOptions>? with = null, string model = "arithmetic")
    {
        _time.Advance(TimeSpan.FromMinutes(1));
        var options = ArithmeticFixture.SharedCache with { PromptCacheFolder = _folder.Path, Threads = 1, Time = _time };
        return Session.LoadAsync(TestModels.Embedded(model), with?.Invoke(options) ?? options);
    }

    /// <summary>The full blocks first.</summary>
    private string[] Files() =>
        [.. new DirectoryInfo(_folder.Path).GetFiles("*.block").OrderByDescending(file => file.Length).Select(file => file.FullName)];

    private static int[] Tokens(int seed, int count)
    {
        var random = new Random(seed);
        return [seed, .. Enumerable.Range(1, count - 1).Select(_ => random.Next(4096))];
    }

    public sealed class Reference : IDisposable
    {
        private readonly FreshReader _reader = new(TestModels.Arithmetic, cells: 512);

        /// <summary>The log-probabilities of the next token. Safe for concurrent use.</summary>
        public double[] After(int[] text)
        {
            lock (_reader)
                return _reader.LastRows(text)[0];
        }

        public void Dispose() => _reader.Dispose();
    }
}
