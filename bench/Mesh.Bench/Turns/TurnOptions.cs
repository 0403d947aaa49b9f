using Mesh.Bench.Peer;
using Mesh.Bench.Running;

namespace Mesh.Bench.Turns;

/// <summary>The arguments of the benchmarks that ask the mesh and llama-server in turns.</summary>
/// <param name="Measures">Empty for all.</param>
/// <param name="Pairs">Null for each measure's own number.</param>
internal sealed record TurnOptions(string[] Models, string[] Measures, int? Pairs, bool UsesGpu)
{
    public const string Usage = "[model...] [measure...] [option...]";

    public const string Help = """
        A ratio is llama-server's figure divided by the mesh's, so above 1 the mesh is better. It is the median of the pairs' ratios.
        model: a GGUF file, or a shape of tests/tools/full-size, such as llama-1b; default MESH_BENCH_MODEL. measure: default all.
        --pairs N: 1 to 99 pairs for each measure. --no-build: takes the Debug build of the mesh as last built.
        --gpu: all layers on the GPU on both sides. It needs a llama-server that is built for the GPU.
        MESH is the command of another build of the mesh. MESH_PEER is the command of llama-server, unless that is on the PATH.
        """;

    private const string PairsOption = "--pairs", NoBuild = "--no-build", Gpu = "--gpu";

    public bool Includes(string measure) => Measures is [] || Measures.Contains(measure);

    /// <summary>Also makes the models and builds the mesh.</summary>
    /// <exception cref="BenchException">An argument is wrong, or a server cannot be started.</exception>
    public static async Task<TurnOptions> PrepareAsync(string[] arguments, string[] measures)
    {
        var at = Array.IndexOf(arguments, PairsOption);
        int? pairs = at < 0 ? null : ((string[])[.. arguments, ""]).Number(at + 1, PairsOption, 1, 99, 0);
        string[] names = [.. arguments.Where((_, i) => at < 0 || (i != at && i != at + 1)).Except([NoBuild, Gpu, .. measures])];
        if (names.FirstOrDefault(name => !FullSize.Shapes.Contains(name) && !File.Exists(name)) is { } unknown)
            throw new BenchException(
                $"'{unknown}' is no file, shape ({string.Join(", ", FullSize.Shapes)}) or measure ({string.Join(", ", measures)}).");
        var models = new List<string>();
        foreach (var name in names is [] ? [Running.Models.Larger] : names)
            models.Add(await FullSize.ModelAsync(name));
        await PeerServer.CheckAsync(PeerServer.Command);
        if (arguments.Contains(Gpu))
            await PeerGpu.CheckAsync(PeerServer.Command);
        if (!arguments.Contains(NoBuild))
            await Server.BuildAsync();
        return new([.. models], [.. arguments.Intersect(measures)], pairs, arguments.Contains(Gpu));
    }
}
