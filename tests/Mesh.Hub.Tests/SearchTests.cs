using Mesh.Contracts.Experts;
using Mesh.Testing;
using Mesh.Testing.Hub;

namespace Mesh.Hub.Tests;

public sealed class SearchTests : IAsyncLifetime
{
    private const string Heron = "acme/Heron-GGUF";
    private const long GB = 1_000_000_000;

    private readonly TemporaryFolder _home = new();
    private readonly TestClock _clock = new(DateTimeOffset.UnixEpoch);
    private readonly Dictionary<string, string> _variables = [];
    private StandInHub _hub = null!;
    private MachineMemory[] _workers = [new("desk", 10 * GB), new("attic", 8 * GB, 8 * GB)], _joined = [];

    public async Task InitializeAsync()
    {
        _hub = await StandInHub.StartAsync();
        (_variables["HF_HOME"], _variables["HF_ENDPOINT"]) = (_home.Path, _hub.Url);
    }

    public async Task DisposeAsync()
    {
        await _hub.DisposeAsync();
        _home.Dispose();
    }

    [Fact]
    public async Task The_largest_quantization_that_fits_is_named_with_its_machine_and_its_parts_count_together()
    {
        Add(Heron, ("h-Q4_K_M.gguf", 4), ("Q6_K/h-Q6_K-00001-of-00002.gguf", 3), ("Q6_K/h-Q6_K-00002-of-00002.gguf", 3),
            ("h-Q8_0-00001-of-00002.gguf", 7), ("h-Q8_0-00002-of-00002.gguf", 7), ("h-Q5_0-00001-of-00002.gguf", 7), ("h-F16.gguf", 8));
        _hub.Facts[Heron] = """{"gguf":{"total":7,"architecture":"llama","context_length":32768},"tags":["gguf","license:apache-2.0"]}""";
        var found = await OneAsync();
        Assert.Equal(($"hf:{Heron}:Q6_K", $"hf:{Heron}/Q6_K/h-Q6_K-00001-of-00002.gguf"), (found.Name, found.Source));
        Assert.Equal(
            "Licence: apache-2.0. Context: 32,768 tokens. Architecture: llama, known to this llama.cpp. 6.0 GB, on the GPU of attic.",
            string.Join(' ', found.About));
        _joined = [new("sam", 64 * GB)];
        Assert.Contains($"hf:{Heron}:Q8_0 (14 GB) fits the machine sam. Pull it there.", (await OneAsync()).About);
    }

    [Fact]
    public async Task Projectors_matrices_and_heads_are_no_models()
    {
        Add(Heron, ("mmproj-Q8_0.gguf", 1), ("imatrix.gguf", 1), ("h-draft-Q8_0.gguf", 1), ("h-Q4_K_M.gguf", 40));
        _hub.Facts[Heron] = """{"gguf":{"architecture":"clip"}}""";
        var found = await OneAsync();
        Assert.Equal(($"hf:{Heron}", null), (found.Name, found.Source));
        Assert.Equal(
            ["Licence: not stated. Context: not stated.", "Architecture: not stated.", "None of its files fits a worker's memory."],
            found.About);
        _workers = [];
        Assert.Contains("No worker has reported its memory yet.", (await OneAsync()).About);
    }

    [Fact]
    public async Task A_gated_model_of_an_unknown_architecture_says_so_and_has_no_file_to_add()
    {
        Add(Heron, ("h-Q4_K_M.gguf", 1));
        _hub.Facts[Heron] = """{"gated":"manual","gguf":{"architecture":"heron"}}""";
        var found = await OneAsync();
        Assert.Null(found.Source);
        Assert.Matches("heron, unknown to this llama.cpp.*gated.*HF_TOKEN", string.Join(' ', found.About));
    }

    [Fact]
    public async Task The_ten_most_downloaded_are_asked_about_at_once_with_the_token()
    {
        for (var i = 0; i < 12; i++)
        {
            Add($"acme/Heron-{i}", ("h-Q4_K_M.gguf", 1));
            _hub.Facts[$"acme/Heron-{i}"] = $$"""{"downloads":{{i}}}""";
        }
        _hub.Add("acme/Heron-weights", "model.safetensors", 10);
        _hub.Facts["acme/Heron-weights"] = """{"downloads":99}""";
        var (waiting, all) = (0, new TaskCompletionSource());
        _hub.BeforeListing = (_, token) =>
            Interlocked.Increment(ref waiting) == 10 && all.TrySetResult() ? all.Task : all.Task.WaitAsync(token);
        _variables["HF_TOKEN"] = "secret";
        Assert.Equal(Enumerable.Range(2, 10).Reverse().Select(i => $"hf:acme/Heron-{i}:Q4_K_M"),
            (await FindAsync()).Select(model => model.Name));
        Assert.Equal(Enumerable.Repeat<string?>("Bearer secret", 11), _hub.Requests.Select(request => request.Authorization));
    }

    [Fact]
    public async Task A_repository_that_does_not_answer_in_time_stays_in_the_list_with_the_reason()
    {
        Add(Heron, ("h-Q4_K_M.gguf", 1));
        _hub.BeforeListing = (_, token) =>
        {
            _clock.Advance(TimeSpan.FromSeconds(21));
            return Task.Delay(Timeout.Infinite, token);
        };
        Assert.Contains("gave no answer in time", Assert.Single((await OneAsync()).About));
    }

    [Fact]
    public async Task A_name_that_would_lead_elsewhere_is_not_asked_about()
    {
        Add("acme/heron?x=", ("h-Q4_K_M.gguf", 1));
        Assert.Empty(await FindAsync());
        Assert.Single(_hub.Requests);
    }

    [Theory, InlineData(401, "HF_TOKEN"), InlineData(429, "Try again later"), InlineData(503, "Try again later")]
    public async Task A_refusal_is_told_and_not_tried_again(int status, string words)
    {
        _hub.Troubles.Enqueue(new() { Status = status });
        Assert.Contains(words, (await Assert.ThrowsAsync<HubException>(() => FindAsync())).Message);
        Assert.Single(_hub.Requests);
    }

    [Fact]
    public async Task Offline_or_without_words_nothing_is_asked()
    {
        Assert.Equal(HubFault.Wrong, (await Assert.ThrowsAsync<HubException>(() => FindAsync(" "))).Fault);
        _variables["HF_HUB_OFFLINE"] = "1";
        Assert.Equal(HubFault.Unreachable, (await Assert.ThrowsAsync<HubException>(() => FindAsync())).Fault);
        Assert.Empty(_hub.Requests);
    }

    private void Add(string repository, params (string Path, long Gigabytes)[] files)
    {
        foreach (var (path, size) in files)
        {
            _hub.Add(repository, path, 10);
            _hub.ToldSizes[path] = size * GB;
        }
    }

    private async Task<FoundModel> OneAsync() => Assert.Single(await FindAsync());

    private async Task<IReadOnlyList<FoundModel>> FindAsync(string words = "heron") =>
        (await new ModelSearch(new HashSet<string> { "llama" }, _workers, _joined)
            .FindAsync(words, HubSettings.From(_variables.GetValueOrDefault), _clock, default));
}
