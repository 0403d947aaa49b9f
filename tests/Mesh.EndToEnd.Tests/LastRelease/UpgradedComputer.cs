using System.Net.Http.Json;
using System.Text.Json;
using Mesh.EndToEnd.Tests.Household;
using Mesh.EndToEnd.Tests.Pairing;

namespace Mesh.EndToEnd.Tests.LastRelease;

/// <summary>A computer that runs the release of format 20 until it is upgraded to today's build.</summary>
internal sealed class UpgradedComputer : IAsyncDisposable
{
    private Running? _running;

    public HomeComputer Home { get; } = new();

    public static async Task<UpgradedComputer> CreateAsync()
    {
        var missing = await ReleaseBuild.OfFormat20.EnsureAsync();
        Skip.If(missing is not null, missing);
        return new() { Home = { Program = ReleaseBuild.OfFormat20.Command } };
    }

    public Running Start(params string[] words) => _running = Home.Start(words);

    /// <summary>Waits until governance takes proposals.</summary>
    public async Task<Running> ServeAsync(params string[] words)
    {
        var mesh = Start(["serve", .. words, "--Mesh:SelfPrompt:Interval=00:00:00"]);
        await new People(Home.Http, Home.Data).ReadyAsync(Running.Limit);
        return mesh;
    }

    public async Task StopAsync()
    {
        await Home.RunAsync("down");
        await _running!.EndsAsync(0);
    }

    public async Task UpgradeAsync()
    {
        await StopAsync();
        Home.Program = Running.Tool;
    }

    public async Task<JsonElement> PostAsync(string path, object body)
    {
        using var response = await Home.Http.PostAsJsonAsync(path, body);
        var answer = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{path}: {answer} {_running?.Said}");
        return JsonElement.Parse(answer.Length > 0 ? answer : "{}");
    }

    /// <returns>Checks that the paths still answer all that they answer now.</returns>
    public async Task<Func<Task>> RememberAsync(params string[] paths)
    {
        var pages = await Task.WhenAll(paths.Select(Home.Http.GetStringAsync));
        return async () =>
        {
            foreach (var (path, page) in paths.Zip(pages))
                ReleasedAnswers.Holds(ReleasedAnswers.ArrayOf(page), ReleasedAnswers.ArrayOf(await Home.Http.GetStringAsync(path)), path);
        };
    }

    public ValueTask DisposeAsync() => Home.DisposeAsync();
}
