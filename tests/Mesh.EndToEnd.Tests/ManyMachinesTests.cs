using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace Mesh.EndToEnd.Tests;

/// <summary>Runs the checks of the load program, which starts a mesh of its own.</summary>
[Trait("Suite", "Full")]
public sealed class ManyMachinesTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(20);

    [Fact]
    public Task A_mesh_of_280_machines_enters_phase_1_lets_every_expert_vote_and_answers_while_a_third_is_away() =>
        PassesAsync("phase 1 is entered with 280 experts | ok", "--machines", "280");

    [Fact]
    public Task Untrusted_machines_with_the_same_model_share_one_vote() =>
        PassesAsync("ok: 10 of 10", "--machines", "30", "--replicas", "3", "--untrusted");

    private static async Task PassesAsync(string row, params string[] options)
    {
        var own = new DirectoryInfo(Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory));
        var program = Path.Combine(Checkout.Root, "bench", "Mesh.Bench", "bin", own.Parent!.Name, own.Name, "Mesh.Bench.dll");
        await using var load = new ChildProcess("dotnet", [program, "size", "--checks", .. options], Checkout.Root, [], comesBack: false);
        await Eventually.HoldsAsync(() => Task.FromResult(load.ExitCode is not null), "the load program has ended", Limit, Said);
        Assert.True(load.ExitCode == 0 && Said().Contains(row, StringComparison.Ordinal), Said());

        string Said() => string.Join('\n', load.Lines);
    }
}
