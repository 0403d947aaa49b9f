namespace Mesh.EndToEnd.Tests;

/// <summary>What tests on a shared mesh do to it. A test that harms the mesh ends with <see cref="RecoveredAsync"/>, so the next one finds it whole.</summary>
public abstract class MeshTests<TFixture>(TFixture mesh) where TFixture : MeshFixture
{
    protected const string Verse = "Continue the verse: In the beginning";
    protected const int Kill = 9, Terminate = 15;
    protected static readonly TimeSpan Recovery = TimeSpan.FromMinutes(3);

    /// <summary>Skips the test where this mesh cannot run.</summary>
    protected TFixture Fixture
    {
        get
        {
            Skip.If(mesh.Missing is not null, mesh.Missing);
            return mesh;
        }
    }

    protected HttpClient Router => Fixture.Router;

    protected Task UpAsync(string resource) => Fixture.UpAsync(resource, Recovery);

    protected Task KilledAsync(string resource) => Fixture.ReplaceAsync(resource, Recovery);

    protected Task ReplacedAsync(string resource, int? ended) => Fixture.ReplacedAsync(resource, ended, Recovery);

    /// <summary>Waits until the router says that all experts are ready. Then each must answer, and the mixture must be right at the first try.</summary>
    protected async Task RecoveredAsync()
    {
        var experts = await Fixture.SettledAsync(Recovery);
        foreach (var expert in experts)
            await Router.AskAsync("What is 17 + 25?", expert.Id, maxTokens: 1);
        Assert.Contains("42", await Router.AskAsync("What is 17 + 25?"));
    }

    /// <summary>Kills processes in the middle of an answer, which must come to its end all the same.</summary>
    protected async Task OutlivesAsync(IReadOnlyList<string> victims, string model = "mesh")
    {
        using var answer = await LongAnswer.BeginAsync(Router, Verse, model);
        var killed = await Task.WhenAll(victims.Select(victim => Fixture.SignalAsync(victim, Kill, Recovery)));
        await answer.FinishAsync();
        foreach (var (victim, pid) in victims.Zip(killed))
            await ReplacedAsync(victim, pid);
        await RecoveredAsync();
    }
}
