using Mesh.Bench.Hosting;
using Mesh.Bench.Running;
using Mesh.Bench.Size.Players;
using Mesh.Contracts.Experts;
using Mesh.Inference.Loading;

namespace Mesh.Bench.Size;

/// <summary>The played machines of one mesh, in the order in which they joined.</summary>
/// <param name="replicas">So many machines in a row have the same model.</param>
internal sealed class Crowd(OpenMesh mesh, int replicas = 1, bool own = true) : IAsyncDisposable
{
    /// <summary>A machine holds a few files and sockets, and a process may hold only so many.</summary>
    private const int PerPlayer = 1000;

    private const int Batch = 50, InvitationsAtOnce = 8;
    private readonly ModelCard _card = LlamaModel.Inspect(new() { Id = ExpertId.Parse("scripted"), ModelPath = Models.Arithmetic }, new());
    private readonly string _folder = Directory.CreateTempSubdirectory("mesh-players-").FullName;
    private readonly List<PlayerProcess> _players = [];

    public int Machines { get; private set; }

    public int Experts => ExpertsOf(Machines);

    public IEnumerable<int> ProcessIds => _players.Select(player => player.Id);

    public static string NameOf(int machine) => $"m{machine + 1:0000}";

    /// <summary>Among the first so many machines.</summary>
    public int ExpertsOf(int machines) => (machines + replicas - 1) / replicas;

    /// <summary>Invites machines and has them join until there are so many. They may not be ready yet.</summary>
    public async Task GrowAsync(int machines, int stepMilliseconds = 0)
    {
        while (Machines < machines)
        {
            if (Machines % PerPlayer == 0)
                _players.Add(new(_folder));
            var parts = new Part[Math.Min(machines - Machines, Batch - Machines % Batch)];
            await Parallel.ForAsync(0, parts.Length, new ParallelOptions { MaxDegreeOfParallelism = InvitationsAtOnce }, async (i, _) =>
                parts[i] = new(NameOf(Machines + i), $"model {(Machines + i) / replicas}", await mesh.InviteAsync(NameOf(Machines + i), own), stepMilliseconds));
            await _players[^1].AskAsync(new() { Card = _card, Join = parts });
            Machines += parts.Length;
            if (Machines % (2 * Batch) == 0)
                Progress.Say($"{Machines} machines have joined");
        }
    }

    /// <summary>These machines lose their connections at once; all others may connect again.</summary>
    public Task CutAsync(params IEnumerable<int> machines) => AskAsync(new() { Cut = [.. machines.Select(NameOf)] });

    /// <summary>Of all players together.</summary>
    public Task<Report> ReportAsync() => AskAsync(new());

    public async ValueTask DisposeAsync()
    {
        foreach (var player in _players)
            await player.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task<Report> AskAsync(Order order)
    {
        var reports = await Task.WhenAll(_players.Select(player => player.AskAsync(order)));
        var readers = reports.SelectMany(report => report.Readers).AggregateBy(prompt => prompt.Key, 0, (sum, prompt) => sum + prompt.Value);
        return new(null, reports.SelectMany(report => report.Machines).ToDictionary(), readers.ToDictionary());
    }
}
