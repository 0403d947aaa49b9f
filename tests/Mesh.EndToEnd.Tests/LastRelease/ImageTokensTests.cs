using System.Net.Http.Json;
using System.Text.Json;
using Mesh.EndToEnd.Tests.Images;
using Mesh.Testing;
using Mesh.Testing.Models;

namespace Mesh.EndToEnd.Tests.LastRelease;

[Trait("Suite", "Full")]
public sealed class ImageTokensTests(SeeingOverStreams mesh) : IClassFixture<SeeingOverStreams>
{
    [SkippableFact]
    public async Task A_machine_of_the_release_reads_in_full_a_photo_that_todays_worker_has_scaled_down()
    {
        var missing = mesh.Missing ?? await ReleaseBuild.OfFormat10.EnsureAsync();
        Skip.If(missing is not null, missing);
        var scaled = await TokensAsync();

        using var folder = new TemporaryFolder();
        var model = Path.Combine(folder.Path, "model.gguf");
        File.Copy(TodayModels.Path("qwen35"), model);
        File.Copy(TodayModels.Projector("qwen35"), Path.Combine(folder.Path, "mmproj-F32.gguf"));
        await using var machine = new JoinedProcess(
            Path.Combine(folder.Path, "data"), await mesh.InviteAsync("sam", "--own"), models: model, program: ReleaseBuild.OfFormat10.Tool);
        (await mesh.Router.PostAsync("/mesh/experts/qwen35/offline", null)).EnsureSuccessStatusCode();
        await Eventually.HoldsAsync(async () => await mesh.TryAskAsync("qwen35") is not null, "sam answers", MeshRun.Limit, () => machine.Said);

        Assert.Equal(scaled + 36 * 36 - 1024, await TokensAsync());
    }

    private async Task<int> TokensAsync()
    {
        var messages = new[] { new { role = "user", content = new[] { NoiseImage.Part(36 * 32, 36 * 32, 1) } } };
        using var response = await mesh.Router.PostAsJsonAsync("/v1/chat/completions", new { model = "qwen35", max_tokens = 1, messages });
        var body = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, body);
        return JsonElement.Parse(body).GetProperty("usage").GetProperty("prompt_tokens").GetInt32();
    }
}
