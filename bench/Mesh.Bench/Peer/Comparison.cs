namespace Mesh.Bench.Peer;

/// <summary>Figures of the mesh and of llama-server over several rounds, as one table of medians and their ratios.</summary>
internal sealed class Comparison
{
    private readonly OrderedDictionary<string, (List<double> Mesh, List<double> Peer)> _rows = [];

    public void Add(string what, bool isMesh, double value)
    {
        _rows.TryAdd(what, ([], []));
        (isMesh ? _rows[what].Mesh : _rows[what].Peer).Add(value);
        Running.Progress.Say($"{(isMesh ? "mesh" : "llama-server")}: {what}: {value:0.00}");
    }

    public void Print()
    {
        Console.WriteLine("| what | mesh | llama-server | ratio | mesh, range | llama-server, range |\n| --- | ---: | ---: | ---: | ---: | ---: |");
        foreach (var (what, (mesh, peer)) in _rows)
            Console.WriteLine($"| {what} | {mesh.Median():0.00} | {peer.Median():0.00} | {mesh.Median() / peer.Median():0.00} "
                + $"| {mesh.Min():0.0} to {mesh.Max():0.0} | {peer.Min():0.0} to {peer.Max():0.0} |");
    }
}
