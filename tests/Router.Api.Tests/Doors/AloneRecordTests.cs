using System.Net;
using Mesh.Contracts.Records;
using Mesh.Testing;
using Router.Api.Features.Requests;
using Router.Api.Http.Security;
using Router.Api.Tests.Features.Requests;
using static Router.Api.Tests.Doors.ContinuedStreamTests;

namespace Router.Api.Tests.Doors;

[Trait("Suite", "CI")]
public sealed class AloneRecordTests : IAsyncLifetime
{
    private const string Turns = "'model':'alpha','max_tokens':500,'messages':[{'role':'user','content':'Hi'}]";

    private readonly CabledDoor _door = new();
    private readonly TemporaryFolder _data = new();
    private RouterHost _home = null!, _local = null!;

    [Theory, InlineData("/v1/chat/completions"), InlineData("/api/chat")]
    public async Task An_answer_that_the_machine_finished_is_one_whole_record_at_the_home(string path)
    {
        var before = _door.Cable.BytesRead;
        await _door.AskAsync(path, BodyOf(Turns));
        var whole = Assert.Single((await _home.Client.RecordsAsync()).Requests);
        _door.Cable.Fail(Outage.Frozen, (_door.Cable.BytesRead - before) / 2);
        await _door.AskAsync(path, BodyOf(Turns));
        await _door.AskAsync(path, BodyOf(Turns));
        await _door.MendAsync();

        await Signals.UntilAsync(async () => (await _home.Client.RecordsAsync()).Requests.Count(record => record.Alone) == 2);
        var list = await _door.Client.RecordsAsync();
        Assert.Equal(3, list.Total);
        Assert.All(list.Requests, record => Assert.Equal((whole.Outcome, whole.CompletionTokens, "sam"), (record.Outcome, record.CompletionTokens, record.Key)));
        Assert.True(list.Requests is [{ Absences: null }, { Absences: [{ Machine: "", TakenOverBy: "sam", AfterTokens: > 0, WriteSeconds: > 0 }] }, _]);
        var report = await _door.Client.GetFromJsonAsync("/mesh/why", RecordJson.Default.WaitReport);
        Assert.Equal([TroubleKind.Takeover, TroubleKind.Alone], report!.Troubles.Select(trouble => trouble.Kind));
    }

    [Fact]
    public async Task Only_an_own_machine_hands_over_records_and_only_as_its_own()
    {
        var claimed = new RequestRecord("x", DateTimeOffset.MaxValue, "alpha\u001b") { Key = "ann", ReadSeconds = -1, Replicas = [new("a", "a", "desk")] };
        await RouterHost.ErrorAsync(await PostAsync(_home.Client, claimed), 403);
        foreach (var body in (string[])["{}", "null", """{"requests":[null]}""", """{"requests":[{}]}""", """{"requests":3}"""])
            await RouterHost.ErrorAsync(await _door.Client.PostAsync(AloneRecords.Path, CabledDoor.Json(body)), 400);
        Assert.Equal(HttpStatusCode.NoContent, (await PostAsync(_door.Client, claimed)).StatusCode);
        Assert.True(await _door.Client.RecordsAsync() is { Requests: [{ Key: "sam", Alone: true, Model: "alpha", Seconds: 0, Replicas: [{ Machine: "sam" }] }] });

        var configuration = _home.Node.Configuration!;
        _home.Node.Configuration = configuration with { Machines = [configuration.Machines![0] with { Own = false, MayAsk = true }] };
        await RouterHost.ErrorAsync(await PostAsync(_door.Client, claimed), 403);

        static Task<HttpResponseMessage> PostAsync(HttpClient client, RequestRecord record) =>
            client.PostAsJsonAsync(AloneRecords.Path, new([record]), RecordJson.Default.AloneRecords);
    }

    public async Task InitializeAsync()
    {
        var answer = string.Join(' ', Enumerable.Range(0, 40));
        _home = await RouterHost.StartAsync(new ScriptedLoop { Answer = answer }, null, $"--Mesh:Data={_data.Path}/home");
        _local = await RouterHost.StartAsync(new ScriptedLoop { Answer = answer }, builder =>
        {
            _door.AddTo(builder);
            builder.Services.AddAloneRecords();
        }, $"--Mesh:Data={_data.Path}/sam");
        _door.BeforeRouter = context => context.Items[typeof(DoorRequests)] = "sam";
        await _door.StartAsync(_home.Address, _home.Node);
    }

    public async Task DisposeAsync()
    {
        await _door.DisposeAsync();
        await _local.DisposeAsync();
        await _home.DisposeAsync();
        _data.Dispose();
    }
}
