using System.ClientModel;
using System.Text.Json.Nodes;
using OpenAI;
using OpenAI.Files;
using Router.Api.Tests.Features.Batches;

#pragma warning disable OPENAI001 // its batches are still marked experimental

namespace Router.Api.Tests.Clients;

/// <summary>The official clients, unchanged, run batches.</summary>
public sealed class BatchClientTests
{
    [Fact]
    public async Task The_OpenAI_client_for_dotnet_runs_a_batch()
    {
        await using var router = await RouterHost.StartAsync();
        var client = new OpenAIClient(new ApiKeyCredential("none"), new OpenAIClientOptions { Endpoint = new(router.Address, "v1") });
        var (files, batches) = (client.GetOpenAIFileClient(), client.GetBatchClient());
        OpenAIFile input = await files.UploadFileAsync(new BinaryData(string.Join('\n', BatchCalls.Questions(3))), "rows.jsonl", FileUploadPurpose.Batch);
        using var request = BinaryContent.CreateJson(new { input_file_id = input.Id, endpoint = BatchCalls.Chat, completion_window = "24h" });
        var operation = await batches.CreateBatchAsync(request, waitUntilCompleted: false);
        await router.Client.EndedAsync(operation.BatchId);
        await operation.UpdateStatusAsync();
        Assert.True(operation.HasCompleted);

        var listed = Assert.Single(await batches.GetBatchesAsync().ToListAsync());
        Assert.Equal(operation.BatchId, listed.Id);
        Assert.Equal(FilePurpose.BatchOutput, (await files.GetFileAsync(listed.OutputFileId)).Value.Purpose);
        var lines = $"{(await files.DownloadFileAsync(listed.OutputFileId)).Value}".TrimEnd().Split('\n');
        Assert.Equal(["row 1", "row 2", "row 3"], lines.Select(line => (string?)JsonNode.Parse(line)!["custom_id"]));
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task The_OpenAI_client_from_npm_runs_lists_and_cancels_batches()
    {
        var (packages, missing) = await NpmScript.FindPackagesAsync();
        Skip.If(packages is null, missing);
        await using var router = await RouterHost.StartAsync();
        router.Loop.Before = (token, cancellationToken) => token < 4 ? Task.CompletedTask : Task.Delay(Timeout.Infinite, cancellationToken);
        var (results, output) = await NpmScript.RunAsync(packages, "batches.mjs", ("MESH_URL", router.Address.GetLeftPart(UriPartial.Authority)));
        Assert.True(results.Count == 4 && results.Values.All(error => error is null), output);
    }
}
