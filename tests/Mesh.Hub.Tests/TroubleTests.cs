using System.Security.Cryptography;
using Mesh.Hub.Names;
using Mesh.Testing.Hub;

namespace Mesh.Hub.Tests;

/// <summary>Networks and hubs that fail.</summary>
public sealed class TroubleTests : HubTest
{
    private const int Half = Size / 2;
    private readonly string _name = $"hf:{Repository}";
    private string _hash = "";

    [Fact]
    public async Task A_connection_that_is_cut_goes_on_where_it_ended()
    {
        AddModel();
        Hub.Store.Troubles.Enqueue(new() { BytesSent = Half });
        await MustBeRightAsync();
        var ranges = Hub.Store.Requests.Select(r => r.Range).ToArray();
        Assert.Null(ranges[0]);
        Assert.Matches("^bytes=[1-9][0-9]*-$", Assert.Single(ranges[1..])!);
    }

    [Fact]
    public async Task A_download_that_was_stopped_goes_on_in_another_process()
    {
        AddModel();
        using var stop = new CancellationTokenSource();
        Hub.Store.Troubles.Enqueue(new() { BytesSent = Half, IsSilent = true });
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => PullAsync(_name, p => stop.Cancel(), stop.Token));
        Assert.True(new FileInfo(Path.Combine(Blobs, _hash + ".incomplete")).Length > 0);
        await MustBeRightAsync();
        Assert.NotNull(Hub.Store.Requests.Last().Range);
    }

    [Fact]
    public async Task A_network_that_falls_silent_is_asked_again()
    {
        AddModel();
        Hub.Store.Troubles.Enqueue(new() { BytesSent = Half, IsSilent = true });
        var pull = MustBeRightAsync();
        await Hub.Store.Silent.WaitAsync();
        Time.LetLimitsPass();
        await pull;
        Assert.Equal(2, Hub.Store.Requests.Count);
    }

    [Fact]
    public async Task A_store_that_knows_no_ranges_begins_again()
    {
        AddModel();
        Hub.Store.Troubles.Enqueue(new() { BytesSent = Half });
        Hub.Store.Troubles.Enqueue(new() { KnowsNoRanges = true });
        await MustBeRightAsync();
    }

    [Fact]
    public async Task Wrong_bytes_are_refused_and_not_kept()
    {
        AddModel();
        Hub.Store.Troubles.Enqueue(new() { IsWrong = true });
        Assert.Contains("SHA-256", (await RefusedAsync(_name, HubFault.Corrupt)).Message);
        Assert.Empty(Models().List());
        await MustBeRightAsync();
    }

    [Fact]
    public async Task A_beginning_that_is_wrong_is_fetched_anew()
    {
        AddModel();
        Directory.CreateDirectory(Blobs);
        await File.WriteAllBytesAsync(Path.Combine(Blobs, _hash + ".incomplete"), new byte[Half]);
        await MustBeRightAsync();
        Assert.Equal([$"bytes={Half}-", null], Hub.Store.Requests.Select(r => r.Range));
    }

    [Fact]
    public async Task A_busy_hub_is_left_alone_for_as_long_as_it_says()
    {
        AddModel();
        Hub.Troubles.Enqueue(new() { Status = 429, RetryAfter = 17 });
        Hub.Troubles.Enqueue(new() { Status = 503 });
        await MustBeRightAsync();
        Assert.Equal([TimeSpan.FromSeconds(17), TimeSpan.FromSeconds(2)], Time.Pauses);
    }

    [Fact]
    public async Task A_hub_that_limits_requests_is_asked_again_when_its_window_is_over()
    {
        AddModel();
        Hub.Troubles.Enqueue(new() { Status = 429, RateLimit = "\"pages\";r=9;t=5, \"api\";r=0;t=42" });
        await MustBeRightAsync();
        Assert.Equal([TimeSpan.FromSeconds(42)], Time.Pauses);
    }

    [Fact]
    public async Task A_hub_that_stays_busy_is_given_up()
    {
        AddModel();
        for (var i = 0; i < 10; i++)
            Hub.Troubles.Enqueue(new() { Status = 429 });
        Assert.Contains("rate limit", (await RefusedAsync(_name, HubFault.CutOff)).Message);
        Assert.Equal(4, Hub.Troubles.Count);
        Hub.Troubles.Clear();
        Hub.Troubles.Enqueue(new() { Status = 429, RetryAfter = 3600 });
        await RefusedAsync(_name, HubFault.CutOff);
    }

    [Fact]
    public async Task Terms_that_nobody_accepted_are_named()
    {
        AddModel();
        Hub.Token = "hf_right";
        var refused = await RefusedAsync(_name, HubFault.Denied);
        Assert.Contains($"accept them on {Hub.Url}/{Repository}, then set HF_TOKEN", refused.Message);
        Variables["HF_TOKEN"] = "hf_wrong";
        Assert.DoesNotContain("hf_wrong", (await RefusedAsync(_name, HubFault.Denied)).ToString());
        Variables["HF_TOKEN"] = "hf_right";
        await MustBeRightAsync();
    }

    [Fact]
    public async Task What_the_hub_lacks_is_said_with_what_it_has()
    {
        AddModel();
        Hub.Add(Repository, "tiny-Q8_0.gguf", Size);
        Assert.Contains("It has Q4_K_M, Q8_0.", (await RefusedAsync(_name + ":Q5_K_M", HubFault.Missing)).Message);
        Assert.Contains("Check the name", (await RefusedAsync("hf:ada/none", HubFault.Denied)).Message);
        Variables["HF_TOKEN"] = "hf_any";
        Assert.Contains("The hub has no ada/none.", (await RefusedAsync("hf:ada/none", HubFault.Missing)).Message);
        Hub.Add("ada/tensors", "model.safetensors", Size);
        Assert.Contains("-GGUF", (await RefusedAsync("hf:ada/tensors", HubFault.Missing)).Message);
    }

    [Fact]
    public async Task Without_a_network_people_hear_what_to_do()
    {
        AddModel();
        Hub.Add(Repository, "tiny-Q8_0.gguf", Size, seed: 2);
        await PullAsync(_name + ":Q8_0");
        LoseHub();
        var refused = await RefusedAsync(_name + ":Q4_K_M", HubFault.Unreachable);
        Assert.Contains($"`mesh models pull {_name}:Q4_K_M` on another machine", refused.Message);
        Assert.Contains(Cache, refused.Message);
        Assert.Empty(Time.Pauses);
        // Better the one that is there than none.
        Assert.Equal(_name + ":Q8_0", (await PullAsync(_name)).Name);
    }

    [Fact]
    public async Task Offline_nothing_is_asked()
    {
        AddModel();
        Variables["HF_HUB_OFFLINE"] = "1";
        Assert.Contains("HF_HUB_OFFLINE", (await RefusedAsync(_name, HubFault.Unreachable)).Message);
        Assert.Empty(Hub.Requests);
    }

    [Fact]
    public async Task A_disk_without_room_is_not_filled()
    {
        AddModel();
        using var hub = new ModelHub(Settings(), Time) { RoomOf = _ => Size };
        var refused = await Assert.ThrowsAsync<HubException>(() => hub.PullAsync(HubName.Parse(_name)));
        Assert.Equal(HubFault.NoRoom, refused.Fault);
        Assert.Empty(Hub.Store.Requests);
    }

    private void AddModel() => _hash = Hub.Add(Repository, "tiny-Q4_K_M.gguf", Size);

    private async Task MustBeRightAsync() =>
        Assert.Equal(_hash, Convert.ToHexStringLower(SHA256.HashData(await File.ReadAllBytesAsync((await PullAsync(_name)).Path))));
}
