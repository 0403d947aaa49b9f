using Dapr.Client;
using Dapr.Conformance.Tests.Hosting;
using Dapr.Conformance.Tests.Workflows.Hosting;
using Mesh.Testing;
using Microsoft.Data.Sqlite;

namespace Dapr.Conformance.Tests.State;

public sealed class CleanupTests
{
    [SkippableTheory, InlineData(false), InlineData(true), Trait("Suite", "Full")]
    public async Task A_value_whose_time_is_over_leaves_the_file(bool onDaprd)
    {
        var kind = onDaprd ? Kind.Daprd : Kind.Embedded;
        Skip.If(kind.Missing is not null, kind.Missing);
        using var folder = new TempFolder();
        await using var sidecar = kind.Create(new(new AppSpec("keeper", null)) { Database = folder["state.db"], CleanupInterval = "1s" });
        await sidecar.StartAsync();
        using var client = new DaprClientBuilder().UseHttpEndpoint(sidecar.Http(0)).UseGrpcEndpoint(sidecar.Grpc(0)).Build();
        await client.SaveStateAsync("statestore", "second", 1, metadata: new Dictionary<string, string> { ["ttlInSeconds"] = "1" });
        await client.SaveStateAsync("statestore", "hour", 1, metadata: new Dictionary<string, string> { ["ttlInSeconds"] = "3600" });
        await client.SaveStateAsync("statestore", "ever", 1);
        await Eventually.AnswersAsync(async () =>
        {
            await using var file = new SqliteConnection($"Data Source={folder["state.db"]};Mode=ReadOnly;Pooling=False");
            await file.OpenAsync();
            await using var keys = new SqliteCommand("SELECT group_concat(key, ' ') FROM (SELECT key FROM state WHERE key LIKE 'keeper%' ORDER BY key)", file);
            return await keys.ExecuteScalarAsync() is "keeper||ever keeper||hour";
        }, "only what has time left is in the file");
    }
}
