using Mesh.Hub.Cache;
using Mesh.Hub.Http;
using Mesh.Testing;
using Mesh.Testing.Hub;

namespace Mesh.Hub.Tests;

/// <summary>Files that are large enough for several connections.</summary>
public sealed class RangeTests : HubTest
{
    private const string Name = $"hf:{Repository}";
    private readonly byte[] _model = new byte[RangeReader.MinFileBytes + 12_345];

    private int RangeCount => (int)Math.Ceiling((double)_model.Length / RangeReader.RangeBytes(_model.Length));

    [Fact]
    public async Task Later_ranges_come_while_the_first_stalls_and_the_file_on_disk_has_no_gap()
    {
        var hash = AddModel(new Trouble { BytesSent = 1000, IsSilent = true });
        var folder = new RepositoryFolder(Cache, Repository);
        using var stop = new CancellationTokenSource();
        var pull = PullAsync(Name, _ => Signals.Raise(), stop.Token);
        await Signals.UntilAsync(() => Hub.Store.Requests.Count == RangeReader.MaxConnections && folder.PartialBytes(hash) == 1000);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => pull);
        Assert.Equal(_model[..1000], await File.ReadAllBytesAsync(folder.Partial(hash)));

        Hub.Store.Requests.Clear();
        Hub.Requests.Clear();
        await MustBeRightAsync();
        Assert.StartsWith("bytes=1000-", Hub.Store.Requests.First().Range);
        Assert.Equal(3, Hub.Requests.Count);
    }

    [Fact]
    public async Task The_hub_is_asked_for_no_range_so_that_its_address_serves_them_all()
    {
        AddModel();
        await MustBeRightAsync();
        Assert.All(Hub.Requests, request => Assert.Null(request.Range));
        Assert.Equal(RangeCount, Hub.Store.Requests.Count);
    }

    [Fact]
    public async Task A_mirror_that_sends_the_file_itself_gets_each_range_once()
    {
        Hub.IsMirror = true;
        AddModel();
        await MustBeRightAsync();
        Assert.Equal(RangeCount, Hub.Requests.Count(request => request.Range is not null));
        Assert.Single(Hub.Requests, request => request is { Method: "GET", Range: null } && request.Path.EndsWith("tiny.gguf", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_server_without_ranges_sends_the_file_once()
    {
        AddModel(new Trouble { KnowsNoRanges = true });
        await MustBeRightAsync();
        Assert.Single(Hub.Store.Requests);
    }

    [Fact]
    public async Task A_server_that_refuses_ranges_gets_a_plain_request()
    {
        AddModel(new Trouble { Status = 416 });
        await MustBeRightAsync();
        Assert.Null(Hub.Store.Requests.Last().Range);
    }

    [Theory, InlineData(403, null), InlineData(429, null), InlineData(null, 500)]
    public async Task A_range_that_fails_is_fetched_again_and_the_token_stays_with_the_hub(int? status, int? sent)
    {
        Hub.Token = Variables["HF_TOKEN"] = "hf_of-ada";
        AddModel(new(), new(), new() { Status = status, BytesSent = sent });
        await MustBeRightAsync();
        Assert.All(Hub.Store.Requests, request => Assert.Null(request.Authorization));
    }

    [Fact]
    public async Task One_wrong_range_fails_the_hash()
    {
        AddModel(new(), new() { IsWrong = true });
        await RefusedAsync(Name, HubFault.Corrupt);
    }

    private string AddModel(params Trouble[] troubles)
    {
        new Random(1).NextBytes(_model);
        Array.ForEach(troubles, Hub.Store.Troubles.Enqueue);
        return Hub.Add(Repository, "tiny.gguf", _model);
    }

    private async Task MustBeRightAsync() => Assert.True((await File.ReadAllBytesAsync((await PullAsync(Name)).Path)).SequenceEqual(_model));
}
