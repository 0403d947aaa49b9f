using Mesh.Bench.Peer;
using Mesh.Bench.Running;
using Mesh.Bench.Split;
using Mesh.Testing;

namespace Mesh.Bench.Distance;

/// <summary><c>mesh serve</c> and its own machines, which reach it through slow links.</summary>
internal sealed class DistantHome : IAsyncDisposable
{
    private readonly List<Server> _machines = [];
    private readonly SlowLink[] _links;
    private readonly Server _home;

    public DistantHome()
    {
        var (gateway, dialled) = (Ports.Free(1)[0], Ports.Free(1)[0]);
        // The second worker is a gateway at the next port, and a machine may dial either.
        _links = [new(gateway, dialled), new(gateway + 1, dialled + 1)];
        string[] settings = ["Address=127.0.0.1", $"Port={gateway}", $"Host=127.0.0.1:{dialled}"];
        _home = new(port => [.. Server.Mesh(port), .. settings.Select(one => $"--Mesh:Gateway:{one}")], Models.Arithmetic);
    }

    public HttpClient Client => _home.Client;

    public void SetRoundTrip(TimeSpan roundTrip) => Array.ForEach(_links, link => link.RoundTrip = roundTrip);

    /// <summary>Completes when the machine's model answers under the machine's name.</summary>
    /// <param name="models">A GGUF file or a catalogue.</param>
    /// <param name="launcher">The words before the command.</param>
    public async Task JoinAsync(string name, string models, params string[] launcher)
    {
        var token = await SplitMesh.InviteAsync(_home, name);
        _machines.Add(new(_ => [.. launcher, .. Server.MeshCommand, "join", token, "--models", models], models: "", line => Progress.Say($"{name}: {line}")));
        await Eventually.HoldsAsync(AnswersAsync, $"the machine '{name}' answers", TimeSpan.FromMinutes(2));

        async Task<bool> AnswersAsync()
        {
            Task asking = _home.AskAsync("Hi", 1, model: name);
            await asking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return asking.IsCompletedSuccessfully;
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var machine in _machines)
            await machine.DisposeAsync();
        await _home.DisposeAsync();
        Array.ForEach(_links, link => link.Dispose());
    }
}
