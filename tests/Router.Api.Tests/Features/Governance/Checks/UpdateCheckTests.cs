using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Testing;
using Mesh.Testing.Models;
using Mesh.Testing.Servers;
using Router.Api.Tests.Protocols.Ollama;

namespace Router.Api.Tests.Features.Governance.Checks;

[Trait("Suite", "Full")]
public sealed class UpdateCheckTests : PullingTest
{
    private const string Name = "hf.co/ada/chat";

    private string[] Blobs => Directory.GetFiles(Path.Combine(Folder.Path, "hub", "models--ada--chat", "blobs"));

    [Theory]
    [InlineData(false, "cannot (be loaded|run here)")]
    [InlineData(true, "fails to compute a token")]
    public async Task A_broken_update_leaves_the_old_file_serving_even_if_a_loss_is_accepted(bool loads, string cause)
    {
        Publish('a', Model);
        Assert.Contains("success", await PullAsync());
        var old = await AskAsync("How do I list files?");
        Publish('b', loads ? DamagedModel.WithoutNumbers(Checkout.Model("unix")) : DamagedModel.WithoutTensor(Checkout.Model("unix")));
        Assert.Matches($"{cause}.*The old version stays", await PullAsync(acceptsLoss: true));
        Assert.Equal(old, await AskAsync("How do I list files?"));
        Assert.Single(Blobs);
        Assert.DoesNotContain("check-", await Client.GetStringAsync("/mesh/experts"));
    }

    [SkippableFact]
    public async Task An_update_that_writes_nonsense_is_taken_only_if_the_loss_is_accepted()
    {
        const string question = "What is the capital of Japan?";
        Publish('a', await File.ReadAllBytesAsync(ServerModels.FileOf("chats")));
        Assert.Contains("success", await PullAsync());
        var damaged = Publish('b', DamagedModel.WithHole(ServerModels.FileOf("chats")));
        var pull = PullAsync();
        // Users meet neither the new file nor its copy, by any name.
        for (; !pull.IsCompleted; await Task.WhenAny(pull, Task.Delay(2000)))
        {
            Assert.Contains("Tokyo", await AskAsync(question, "chat-Q4_1"));
            Assert.DoesNotContain("check-", await Client.GetStringAsync("/v1/models"));
        }
        Assert.Matches("clear loss.*The old version stays", await pull);
        await RestartAsync(Checkout.Model("code"));
        Assert.Contains("Tokyo", await AskAsync(question));

        Hub.Store.Requests.Clear();
        Assert.Contains("It was updated.", await PullAsync(acceptsLoss: true));
        Assert.Empty(Hub.Store.Requests);
        Assert.EndsWith(damaged, Assert.Single(Blobs));
    }

    private string Publish(char commit, byte[] bytes)
    {
        Hub.Main = new(commit, 40);
        return Hub.Add("ada/chat", "chat-Q4_1.gguf", bytes);
    }

    /// <returns>All lines. The client's timeout ends with the headers, and a busy machine takes longer for the checks.</returns>
    private async Task<string> PullAsync(bool acceptsLoss = false)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(15));
        using var request = new HttpRequestMessage(HttpMethod.Post, "/api/pull");
        request.Content = JsonContent.Create(new { model = Name, accept_loss = acceptsLoss });
        using var response = await Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limit.Token);
        return await response.Content.ReadAsStringAsync(limit.Token);
    }

    private async Task<string> AskAsync(string question, string model = Name)
    {
        using var response = await Client.PostAsJsonAsync("/v1/chat/completions",
            new { model, temperature = 0, max_tokens = 12, messages = new[] { new { role = "user", content = question } } });
        var body = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, body);
        return JsonElement.Parse(body).GetProperty("choices")[0].GetProperty("message").GetProperty("content").GetString()!;
    }
}
