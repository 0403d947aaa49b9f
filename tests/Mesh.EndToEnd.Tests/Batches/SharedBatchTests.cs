using System.Net.Http.Json;
using System.Text.Json;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Testing;
using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace Mesh.EndToEnd.Tests.Batches;

/// <summary>Two routers on daprd and PostgreSQL.</summary>
[Trait("Suite", "Full")]
public sealed class SharedBatchTests(SharedBatchTests.Fixture mesh) : IClassFixture<SharedBatchTests.Fixture>
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(4);

    [SkippableFact]
    public async Task No_line_is_lost_or_doubled_when_a_machine_a_router_and_the_workers_are_killed()
    {
        Skip.If(mesh.Missing is not null, mesh.Missing);
        using var folder = new TemporaryFolder();
        using var lab = new HttpClient { BaseAddress = new($"http://127.0.0.1:{MeshFixture.FreePort()}"), Timeout = Limit };
        await using var second = SecondRouter.Start(mesh, lab.BaseAddress);
        await Eventually.AnswersAsync(() => lab.HasReadyAsync(6), "the second router has all experts", Limit);
        var token = await mesh.InviteAsync("sam", "--own");
        var batch = await SumBatch.SubmitAsync(mesh.Router, "arithmetic", 15_000);
        await batch.GoesOnAsync();

        await using var machine = new JoinedProcess(folder.Path, token);
        await Eventually.AnswersAsync(async () => (await mesh.Router.GetFromJsonAsync<JsonElement>("/mesh/machines?search=sam"))
            .GetProperty("machines").EnumerateArray().Any(sam => sam.GetProperty("sessions").GetInt32() > 0), "the new machine gets lines", Limit);
        machine.Kill();
        await batch.GoesOnAsync();

        await Eventually.AnswersAsync(async () => (await lab.GetStringAsync("/metrics")).Contains("mesh_router_completion"), "both routers run lines", Limit);
        second.Kill();
        await batch.GoesOnAsync();
        Assert.All((string[])["worker-1", "worker-2", "router"], service => Assert.NotNull(mesh.Kill(service)));
        await batch.EndsWholeAsync();
    }

    public sealed class Fixture() : JoinableMesh("daprd", TwoPorts())
    {
        private StoreServer? _database;

        public override string? Missing => DaprPrograms.Missing ?? StoreServer.MissingFor(StoreServer.Postgres);

        public override async Task InitializeAsync()
        {
            _database = Missing is null ? await StoreServer.StartAsync(StoreServer.Postgres) : null;
            await base.InitializeAsync();
        }

        public override async Task DisposeAsync()
        {
            await base.DisposeAsync();
            await (_database?.DisposeAsync() ?? default);
        }

        protected override void Prepare(IDistributedApplicationTestingBuilder builder) =>
            builder.CreateResourceBuilder((IResourceWithEnvironment)builder.Resources.Single(one => one.Name == "router"))
                .WithEnvironment("Mesh__Database", _database!.ConnectionString);
    }
}
