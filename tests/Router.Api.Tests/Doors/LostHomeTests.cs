using System.IO.Compression;
using System.Text;
using Mesh.Contracts.Requests;
using Mesh.Door;
using Mesh.Governance.Http.Doors;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Router.Api.Http.Sending;
using static Router.Api.Tests.Doors.ContinuedStreamTests;

namespace Router.Api.Tests.Doors;

[Trait("Suite", "CI")]
public sealed class LostHomeTests : IAsyncLifetime
{
    private const string Chat = "/v1/chat/completions", Turns = "'max_tokens':50,'messages':[{'role':'user','content':'Hi'}]";
    private const string Whole = """{"model":"alpha","stream":false,"max_tokens":50,"messages":[{"role":"user","content":"Hi"}]}""";
    private static readonly string Streamed = BodyOf("'model':'alpha'," + Turns);

    private readonly ScriptedLoop _loop = new();
    private readonly FakeTimeProvider _pings = new();
    private RouterHost _home = null!, _local = null!;
    private readonly CabledDoor _door = new();

    [Theory, InlineData(Outage.Off, 0), InlineData(Outage.Frozen, 0), InlineData(Outage.Frozen, 450)]
    public async Task The_machine_answers_until_the_home_is_back(Outage outage, int afterBytes)
    {
        _door.Cable.Fail(outage, afterBytes);
        Assert.Contains("Hello", await _door.AskAsync(Chat, Whole));
        Assert.Contains("alpha", await _door.Client.GetStringAsync("/v1/models"));   // while the door's clock stands still
        await _door.MendAsync();
        Assert.Contains("Hello", await _door.AskAsync(Chat, Whole));
        Assert.Equal(2, _door.LocalRequests);
    }

    [Fact]
    public async Task The_machine_answers_until_its_certificate_is_renewed()
    {
        _door.IsExpired = true;
        Assert.Contains("Hello", await _door.AskAsync(Chat, Whole));
        _door.IsExpired = false;
        await _door.MendAsync();
        Assert.Contains("Hello", await _door.AskAsync(Chat, Whole));
        Assert.Equal(1, _door.LocalRequests);
    }

    [Fact]
    public async Task A_home_that_shuts_down_or_has_no_router_is_lost()
    {
        var stopping = ApiErrors.Stopping();
        var whole = await _door.AskAsync("/api/chat", Streamed);
        _loop.Before = (token, _) => token == 3 ? throw stopping : Task.CompletedTask;
        Assert.Equal(Comparable(whole), Comparable(await _door.AskAsync("/api/chat", Streamed)));
        await _door.MendAsync();
        Assert.Contains("Hello", await _door.AskAsync("/v1/messages", Whole));
        await _door.MendAsync();
        _door.Node.Configuration = _door.Node.Configuration! with { Nodes = [_door.Node.Configuration.Nodes[0]] };
        Assert.Contains("Hello", await _door.AskAsync("/api/chat", Whole));
        Assert.Equal(3, _door.LocalRequests);
    }

    [Fact]
    public async Task Only_a_silent_request_is_probed_for_and_silence_alone_is_no_loss()
    {
        await _door.AskAsync(Chat, Whole);
        _door.Time.Advance(TimeSpan.FromHours(1));
        Assert.Equal(0, _door.Probes);
        _door.CanAnswer = false;
        _loop.Before = async (_, stop) =>
        {
            for (; _door.Probes < 20; await Task.Delay(20, stop))
            {
                _door.Time.Advance(TimeSpan.FromMilliseconds(250));
                await _home.Client.GetStringAsync("/alive", stop);   // the clock goes no faster than the home answers
            }
        };
        Assert.Contains("Hello", await _door.AskAsync(Chat, Whole));
        Assert.Equal(0, _door.LocalRequests);
    }

    [Fact]
    public async Task Neither_a_halt_nor_a_reset_of_a_home_that_lives_leads_to_a_local_answer()
    {
        _door.Cable.Fail(Outage.OneReset, 2500);
        Assert.Contains("mesh_unreachable", await _door.AskAsync(Chat, Streamed));
        using var stream = await BeginAsync(Chat, Streamed);
        await _home.Node.HaltAsync("halt", default);
        Assert.Contains("mesh_halted", await stream.ReadToEndAsync());
        Assert.Contains("mesh_halted", await _door.AskAsync(Chat, Whole));
        Assert.Equal(0, _door.LocalRequests);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_revocation_never_leads_to_a_local_answer(bool atRouter)
    {
        using var stream = await BeginAsync(Chat, Streamed);
        (atRouter ? _home.Node : _door.Node).Configuration = _door.Node.Configuration! with { Machines = null };
        await Assert.ThrowsAnyAsync<IOException>(stream.ReadToEndAsync);
        Assert.Equal(0, _door.LocalRequests);
    }

    [Fact]
    public async Task A_model_that_is_only_here_is_found_wherever_a_request_names_it()
    {
        _door.OnlyHere = "alpha";
        using var packed = new MemoryStream();
        await using (var gzip = new GZipStream(packed, CompressionLevel.Fastest))
            await gzip.WriteAsync(Encoding.UTF8.GetBytes(Whole));
        using var content = new ByteArrayContent(packed.ToArray()) { Headers = { ContentEncoding = { "gzip" } } };
        (await _door.Client.PostAsync(Chat, content)).EnsureSuccessStatusCode();
        (await _door.Client.PostAsJsonAsync("/v1/completions", new { prompt = "Hi", model = "alpha" })).EnsureSuccessStatusCode();
        await _door.AskAsync("/api/show", """{"Name":"alpha"}""");
        await _door.Client.GetStringAsync("/v1/models/alpha");
        await _door.Client.GetStringAsync("/props?model=alpha");
        foreach (var other in (string[])["""{"metadata":{"model":"alpha"}}""", """{"model":["alpha"]}""", """{"model":"\ud800"}""", "[", ""])
            Assert.Contains("invalid_request_error", await _door.AskAsync(Chat, other));
        Assert.Equal((5, false), (_door.LocalRequests, _door.IsAlone));
    }

    [Fact, Trait("Suite", "Full")]
    public async Task A_body_that_is_too_large_to_keep_is_streamed_to_whoever_is_there()
    {
        object[] image = [new { type = "image_url", image_url = new { url = "data:image/png;base64," + new string('A', KeptRequest.MaxBytes) } }];
        var body = new { model = "alpha", messages = new[] { new { role = "user", content = image } } };
        var expected = await (await _local.Client.PostAsJsonAsync(Chat, body)).Content.ReadAsStringAsync();
        foreach (var outage in (Outage[])[Outage.Off, Outage.None])
        {
            _door.Cable.Fail(outage);
            Assert.Equal(expected, await (await _door.Client.PostAsJsonAsync(Chat, body)).Content.ReadAsStringAsync());
            await _door.MendAsync();
        }
    }

    [Theory, InlineData("lacks the model"), InlineData("not own")]
    public async Task A_stream_that_nobody_can_continue_ends_with_the_error_event_of_its_API(string why)
    {
        await using var bare = why == "not own" ? await new CabledDoor().StartAsync(_home.Address, _home.Node) : null;
        var door = bare ?? _door;
        door.CanAnswer = why != "lacks the model";
        _loop.Answer = string.Join(' ', Enumerable.Range(0, 100));
        (string Path, string Fields, string End)[] apis =
        [
            (Chat, Turns, """\n\ndata: {"error":{"message":.*"code":"mesh_unreachable"}}\n\n\z"""),
            ("/v1/messages", Turns, """\n\nevent: error\ndata: {"type":"error","error":{"type":"api_error".*}\n\n\z"""),
            ("/v1/responses", "'input':'Hi'", """\n\nevent: response.failed\ndata: .*"id":"resp_.*"status":"failed".*}\n\n\z"""),
            ("/api/chat", Turns, """}\n{"error":"The connection.*"}\n\z"""),
            ("/completion", "'prompt':'Hi'", """\n\ndata: {"error":{"code":503,.*}\n\n\z"""),
        ];
        foreach (var (path, fields, end) in apis)
            foreach (var outage in (Outage[])[Outage.Off, Outage.Frozen])
            {
                door.Cable.Fail(outage, 5000);
                var text = await door.AskAsync(path, BodyOf("'model':'alpha'," + fields));
                Assert.Matches(end, text);
                AssertNumbered(text);
                await door.MendAsync();
            }
        Assert.Equal(0, door.LocalRequests);
    }

    [Theory, InlineData(0), InlineData(3)]
    public async Task The_numbers_of_events_count_the_pings_of_the_home(int tokens)
    {
        _loop.Before = async (token, stop) =>
        {
            for (; token == tokens; await Task.Delay(5, stop))
                _pings.Advance(KeepAlive.Interval);
        };
        _door.Cable.Fail(Outage.Off, 9000);
        var text = await _door.AskAsync("/v1/responses", BodyOf("'model':'alpha','input':'Hi'"));
        Assert.Matches("response.completed.*Hello there, dear friend", text);
        AssertNumbered(text);
    }

    [Fact]
    public async Task A_router_takes_no_journal_from_a_header_and_refuses_one_whose_tokens_it_reads_differently()
    {
        _local.Client.DefaultRequestHeaders.Add("x-mesh-resume", "unknown");
        var whole = await (await _local.Client.PostAsync(Chat, CabledDoor.Json(Streamed))).Content.ReadAsStringAsync();
        Assert.Equal(Comparable(await _door.AskAsync(Chat, Streamed)), Comparable(whole));
        _local.Client.DefaultRequestHeaders.Clear();
        _home.Client.DefaultRequestHeaders.Add(DoorJournal.Header, DoorJournal.Version);
        var proof = DoorProof.Sign(_door.Node, _door.Node.Configuration!.FindMachine("sam")!, DateTimeOffset.UtcNow);
        _home.Client.DefaultRequestHeaders.Add(DoorProof.Header, proof);
        var marked = await (await _home.Client.PostAsync(Chat, CabledDoor.Json(Streamed))).Content.ReadAsStringAsync();
        var mark = marked.Split(":mesh ")[1].Split('\n')[0].Replace("\"Sum\":", "\"Sum\":1,\"Was\":");
        _door.BeforeRouter = context => context.Features.Set(new OwnDoorRequest(IsAlone: true, [Encoding.UTF8.GetBytes(mark)]));
        Assert.Equal("cannot_continue", await DoorAccessTests.CodeAsync(_local.Client.PostAsync(Chat, CabledDoor.Json(Streamed)), 503));
    }

    public async Task InitializeAsync()
    {
        _home = await RouterHost.StartAsync(_loop, builder =>
            builder.Services.AddSingleton(services => ActivatorUtilities.CreateInstance<AnswerBuffers>(services, _pings)));
        _local = await RouterHost.StartAsync(new ScriptedLoop(), _door.AddTo);
        await _door.StartAsync(_home.Address, _home.Node);
    }

    public async Task DisposeAsync()
    {
        await _door.DisposeAsync();
        await _home.DisposeAsync();
        await _local.DisposeAsync();
    }

    private static void AssertNumbered(string stream) =>
        Assert.All(stream.Split("\"sequence_number\":")[1..], (rest, number) => Assert.StartsWith($"{number},", rest));

    /// <summary>An answer that stops after its first tokens.</summary>
    private async Task<StreamReader> BeginAsync(string path, string body)
    {
        _loop.Before = (token, stop) => token < 3 ? Task.CompletedTask : Task.Delay(Timeout.Infinite, stop);
        using var request = new HttpRequestMessage(HttpMethod.Post, path) { Content = CabledDoor.Json(body) };
        return new(await (await _door.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead)).Content.ReadAsStreamAsync());
    }
}
