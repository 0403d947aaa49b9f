using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using Mesh.Features.Apps;
using Mesh.Features.Batches;
using Mesh.Governance.Acts;
using Mesh.Governance.Http;
using Mesh.Governance.Members;
using Mesh.Ledger.Signing;
using Mesh.Testing;
using Mesh.Testing.Governance;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Router.Api.Tests.Features.Governance;

namespace Router.Api.Tests.Features.Batches;

public sealed class BatchReporterTests : HttpMessageHandler
{
    private static readonly SigningKey Key = SigningKey.Create("router-1");
    private readonly ConcurrentQueue<SignedAct<BatchEnd>> _reports = [];
    private readonly FakeLogger<BatchReporter> _log = new();
    private volatile HttpStatusCode _status = HttpStatusCode.NoContent;

    [Theory, InlineData(null), InlineData("routers")]
    public async Task A_router_signs_the_end_of_a_batch_without_its_texts(string? fleet)
    {
        await using var router = await StartAsync(fleet is null ? null : new(fleet, NodeKind.Router, [Key.Verifier.Text], 24));
        await GovernAsync(router);
        var id = await RunBatchAsync(router);
        await ToldAsync(router);

        var report = Assert.Single(_reports);
        Assert.True(report.Note.IsSignedBy(Key.Verifier));
        Assert.Equal(
            new(router.Node.Configuration!.Mesh, fleet ?? "router-1", id, "completed", "local", 1, 1, 0, 0, 0),
            report.Act with { Ended = 0, Seconds = 0 });
        Assert.DoesNotContain("private", report.Note.Text);
    }

    [Fact]
    public async Task A_report_is_repeated_until_governance_has_it_and_is_logged_once()
    {
        _status = HttpStatusCode.ServiceUnavailable;
        await using var router = await StartAsync();
        await GovernAsync(router);
        await RunBatchAsync(router);
        for (var round = 0; round < 3; round++)
            await RoundAsync(router);
        Assert.Single(await UntoldAsync(router));
        Assert.Single(_log.Collector.GetSnapshot());

        _status = HttpStatusCode.NoContent;
        await router.Clock.RunUntilAsync(ToldAsync(router), pause => pause == BatchReporter.Interval);
        Assert.Single(_reports.DistinctBy(report => report.Hash));
    }

    [Fact]
    public async Task Without_governance_nothing_is_tried_and_a_later_start_tells_what_is_left()
    {
        using var data = new TemporaryFolder();
        await using (var first = await StartAsync(null, $"--Mesh:Data={data.Path}"))
            await RunBatchAsync(first);
        Assert.Empty(_reports);
        Assert.Empty(_log.Collector.GetSnapshot());

        await using var router = await StartAsync(null, $"--Mesh:Data={data.Path}");
        router.Node.Configuration = Configurations.Of(1);
        await router.Clock.RunUntilAsync(ToldAsync(router), pause => pause == BatchReporter.Interval);
        Assert.Single(_reports);
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (request.RequestUri!.AbsolutePath != "/governance/notifications/batches")
            return new(HttpStatusCode.ServiceUnavailable);
        _reports.EnqueueAndRaise(SignedAct.Parse<BatchEnd>(await request.Content!.ReadAsStringAsync(cancellationToken)));
        return new(_status);
    }

    private Task<RouterHost> StartAsync(Fleet? fleet = null, params string[] settings) => RouterHost.StartAsync(
        new ScriptedLoop(), builder => builder.Services.AddSingleton<IMeshNode>(new FakeNode { Key = Key, Fleet = fleet })
            .AddSingleton(new MeshApps(new(this, disposeHandler: false))).AddSingleton<ILogger<BatchReporter>>(_log), settings);

    /// <summary>Returns when the reporter has left its first round behind.</summary>
    private static Task GovernAsync(RouterHost router)
    {
        router.Node.Configuration = Configurations.Of(1);
        return RoundAsync(router);
    }

    private static Task<bool> RoundAsync(RouterHost router) =>
        router.Services.GetServices<IHostedService>().OfType<BatchReporter>().Single().RunRoundAsync(TimeSpan.FromHours(1), default);

    private static Task<List<Batch>> UntoldAsync(RouterHost router) =>
        router.Services.GetRequiredService<BatchStore>().ListUntoldAsync(default);

    private static Task ToldAsync(RouterHost router) =>
        Eventually.HoldsAsync(async () => await UntoldAsync(router) is [], "governance was told", TimeSpan.FromMinutes(1));

    /// <returns>Its id, once it has ended.</returns>
    private static async Task<string> RunBatchAsync(RouterHost router)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        router.Services.GetRequiredService<BatchStore>().Ended += () => ended.TrySetResult();
        const string Url = "/v1/chat/completions";
        var body = new { model = "mesh", messages = new[] { new { role = "user", content = "private" } } };
        var line = JsonSerializer.Serialize(new { custom_id = "private", method = "POST", url = Url, body });
        using var form = new MultipartFormDataContent
        {
            { new StringContent("batch"), "purpose" },
            { new StringContent(line), "file", "private.jsonl" },
        };
        var file = await IdAsync(router.Client.PostAsync("/v1/files", form));
        var id = await IdAsync(router.Client.PostAsJsonAsync(
            "/v1/batches", new { input_file_id = file, endpoint = Url, completion_window = "24h", metadata = new { note = "private" } }));
        await ended.Task.WaitAsync(TimeSpan.FromMinutes(1));
        return id;

        static async Task<string> IdAsync(Task<HttpResponseMessage> answer) =>
            (await (await answer).EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>()).GetProperty("id").GetString()!;
    }
}
