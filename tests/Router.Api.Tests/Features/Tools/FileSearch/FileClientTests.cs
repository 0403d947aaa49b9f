using System.ClientModel;
using Mesh.Testing;
using OpenAI;
using OpenAI.Files;
using OpenAI.Responses;
using OpenAI.VectorStores;
using Router.Api.Tests.Clients;
using static Router.Api.Tests.Features.Tools.FileSearch.FileMesh;

#pragma warning disable OPENAI001 // its clients for responses and vector stores are still marked experimental

namespace Router.Api.Tests.Features.Tools.FileSearch;

/// <summary>OpenAI's own clients, unchanged, from the upload of a file to its deletion.</summary>
[Collection(nameof(FileMesh)), Trait("Suite", "Full")]
public sealed class FileClientTests(FileMesh files)
{
    private readonly ToolMesh _mesh = files.Mesh.Reset();

    [SkippableFact]
    public async Task The_client_for_Node_uploads_searches_cites_and_deletes()
    {
        var (packages, missing) = await NpmScript.FindPackagesAsync();
        Skip.If(packages is null, missing);
        files.Says("Thirty [1].");

        var (results, output) = await NpmScript.RunAsync(
            packages!, "documents.mjs", ("MESH_URL", _mesh.Router.Address.GetLeftPart(UriPartial.Authority)), ("MESH_KEY", _mesh.Admin));

        Assert.True(results.Count == 7 && results.Values.All(error => error is null), output);
    }

    [Fact]
    public async Task The_client_for_dotnet_uploads_searches_cites_and_deletes()
    {
        var client = new OpenAIClient(new ApiKeyCredential(_mesh.Admin), new OpenAIClientOptions { Endpoint = new(_mesh.Router.Address, "v1") });
        var (uploads, stores, responses) = (client.GetOpenAIFileClient(), client.GetVectorStoreClient(), client.GetResponsesClient());
        var (leave, old, trains) = (await UploadAsync("leave.md", Leave), await UploadAsync("old.txt", "Once, leave was short."),
            await UploadAsync("a.txt", Trains));
        var id = (await stores.CreateVectorStoreAsync(new VectorStoreCreationOptions { Name = "team", FileIds = { old } })).Value.Id;
        await stores.AddFileToVectorStoreAsync(id, leave);
        var batch = (await stores.AddFileBatchToVectorStoreAsync(id, [trains])).Value.BatchId;
        await Eventually.AnswersAsync(async () => (await stores.GetVectorStoreAsync(id)).Value.FileCounts.Completed == 3, "the index");
        Assert.Equal(VectorStoreFileBatchStatus.Completed, (await stores.GetVectorStoreFileBatchAsync(id, batch)).Value.Status);
        Assert.Equal(VectorStoreFileStatus.Completed, (await stores.GetVectorStoreFileAsync(id, leave)).Value.Status);
        var listed = await stores.GetVectorStoreFilesAsync(id, new VectorStoreFileCollectionOptions { PageSizeLimit = 1 }).ToListAsync();
        Assert.Equal(new[] { leave, old, trains }.Order(), listed.Select(file => file.FileId).Order());
        Assert.Contains(
            await stores.GetVectorStoresAsync(new VectorStoreCollectionOptions { PageSizeLimit = 2 }).ToListAsync(), store => store.Id == id);
        Assert.Contains((await uploads.GetFilesAsync()).Value, file => file is { Filename: "leave.md" });
        await stores.UpdateVectorStoreFileAttributesAsync(
            id, leave, new Dictionary<string, BinaryData> { ["year"] = BinaryData.FromString("2026") });

        files.Says("Thirty [1].");
        var updates = await (await responses.CreateResponseStreamingAsync(Options(streams: true, """{"type":"eq","key":"year","value":2026}"""))).ToListAsync();
        Assert.Single(updates.OfType<StreamingResponseFileSearchCallCompletedUpdate>());
        var items = updates.OfType<StreamingResponseCompletedUpdate>().Single().Response.OutputItems;
        var call = Assert.IsType<FileSearchCallResponseItem>(items[0]);
        Assert.Equal((FileSearchCallStatus.Completed, Question, Leave), (call.Status, call.Queries.Single(), call.Results.Single().Text));
        var cited = Assert.IsType<FileCitationMessageAnnotation>(((MessageResponseItem)items[1]).Content[0].OutputTextAnnotations.Single());
        Assert.Equal((leave, "leave.md", 7), (cited.FileId, cited.Filename, cited.Index));

        Assert.True((await stores.RemoveFileFromVectorStoreAsync(id, leave)).Value.Removed);
        var later = (await responses.CreateResponseAsync(
            Options(streams: false, null, [ResponseItem.CreateUserMessageItem(Question), .. items]))).Value;
        Assert.Equal(old, ((FileSearchCallResponseItem)later.OutputItems[0]).Results.Single().FileId);
        Assert.Empty(((MessageResponseItem)later.OutputItems[1]).Content[0].OutputTextAnnotations);
        Assert.True((await uploads.DeleteFileAsync(leave)).Value.Deleted);
        Assert.True((await stores.DeleteVectorStoreAsync(id)).Value.Deleted);

        async Task<string> UploadAsync(string name, string text) =>
            (await uploads.UploadFileAsync(BinaryData.FromString(text), name, FileUploadPurpose.Assistants)).Value.Id;

        CreateResponseOptions Options(bool streams, string? filter, params ResponseItem[] earlier) =>
            new("alpha", [.. earlier, ResponseItem.CreateUserMessageItem(Question)])
            {
                StreamingEnabled = streams,
                Tools = { ResponseTool.CreateFileSearchTool([id], filters: filter is null ? null : BinaryData.FromString(filter)) },
                IncludedProperties = { IncludedResponseProperty.FileSearchCallResults },
            };
    }
}
