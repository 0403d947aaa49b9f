using System.ClientModel;
using OpenAI;
using OpenAI.Chat;
using OpenAI.Responses;
using Router.Api.Tests.Features.Attachments;

#pragma warning disable OPENAI001 // its parts for files are still marked experimental

namespace Router.Api.Tests.Clients;

/// <summary>The official clients, unchanged, attach files.</summary>
public sealed class FileClientTests
{
    [Fact]
    public async Task The_OpenAI_client_for_dotnet_attaches_files()
    {
        await using var router = await RouterHost.StartAsync();
        var client = new OpenAIClient(new ApiKeyCredential("none"), new OpenAIClientOptions { Endpoint = new(router.Address, "v1") });
        await client.GetChatClient("mesh")
            .CompleteChatAsync(new UserChatMessage(ChatMessageContentPart.CreateFilePart(new("One"), "text/plain", "a.txt")));
        Assert.Contains("File: a.txt\n```\nOne\n```", router.LastPrompt());
        var item = ResponseItem.CreateUserMessageItem([ResponseContentPart.CreateInputFilePart(new("Two"), "text/plain", "b.txt")]);
        await client.GetResponsesClient().CreateResponseAsync(new CreateResponseOptions("mesh", [item]));
        Assert.Contains("File: b.txt\n```\nTwo\n```", router.LastPrompt());
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task The_clients_of_OpenAI_and_Anthropic_from_npm_attach_files()
    {
        var (packages, missing) = await NpmScript.FindPackagesAsync();
        Skip.If(packages is null, missing);
        await using var router = await RouterHost.StartAsync();
        var (results, output) = await NpmScript.RunAsync(packages, "files.mjs", ("MESH_URL", router.Address.GetLeftPart(UriPartial.Authority)));
        Assert.True(results.Count == 4 && results.Values.All(error => error is null), output);
    }
}
