using System.Security.Cryptography;
using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;
using Mesh.Platform.Paths;
using Microsoft.Extensions.Configuration;

namespace Mesh.Runner.Experts;

/// <summary>
/// The folders under which model files may lie: <c>Mesh:ModelRoots</c> (several separated by ';'), else those of <c>Mesh:Models</c> and
/// <c>models</c> in the data folder. Symbolic links are followed before a path is judged, and the loader gets the path that was judged. What <c>Mesh:Models</c>
/// itself names may lead elsewhere: in the cache of downloaded models every file is a link.
/// </summary>
/// <param name="files">May be loaded wherever they lead.</param>
public sealed class ModelRoots(IReadOnlyList<string> roots, IReadOnlyList<string>? files = null)
{
    private readonly Lock _gate = new();
    private readonly HashSet<string> _files = [.. (files ?? []).Select(RealPath)];
    private readonly HashSet<string> _roots = [.. roots.Select(r => Path.TrimEndingDirectorySeparator(RealPath(r)) + Path.DirectorySeparatorChar)];

    /// <summary>What <c>Mesh:Models</c> names now: its folders may have got models since the start.</summary>
    private Func<IReadOnlyList<ExpertSpec>>? Named { get; init; }

    /// <summary>What the data folder's owner has named since.</summary>
    private AllowedFiles? Allowed { get; init; }

    private string? Data { get; init; }

    /// <summary>For a machine whose list of models changes.</summary>
    public static ModelRoots Of(Func<IReadOnlyList<ExpertSpec>> models) => new([]) { Named = models };

    public static ModelRoots From(IConfiguration configuration, string baseDirectory)
    {
        var data = configuration[PathSettings.Data] is { Length: > 0 } given ? Path.GetFullPath(given, baseDirectory) : null;
        if (configuration["Mesh:ModelRoots"] is { Length: > 0 } named)
            return new([.. named.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                .Select(root => Path.GetFullPath(root, baseDirectory))])
            { Data = data };
        if (configuration["Mesh:Models"] is not { Length: > 0 } models)
            return new([]);
        var specs = ModelCatalog.ReadAgain(models, baseDirectory).Experts;
        // People's own files need a place that an update of the mesh leaves alone.
        string[] own = data is null ? [] : [Path.Combine(data, "models")];
        return new([.. ModelCatalog.Roots(specs), .. own], [.. specs.SelectMany(FileStamp.FilesOf)])
        {
            Named = () => ModelCatalog.ReadAgain(models, baseDirectory).Experts,
            Allowed = data is null ? null : new(data),
            Data = data,
        };
    }

    /// <summary>The specification with every path resolved, and the size of its files in bytes.</summary>
    /// <param name="fetched">Where the model lies that the specification names: in the cache of downloaded models, which need not be a root.</param>
    /// <param name="fetchedDraft">Likewise of its draft model.</param>
    /// <exception cref="ExpertRefusedException">A path is relative, outside the roots or not a file that can be read, or an adapter is not the one that was named.</exception>
    public (ExpertSpec Spec, long Bytes) Resolve(ExpertSpec spec, string? fetched = null, string? fetchedDraft = null)
    {
        var (model, parts) = ResolveModel(spec.ModelPath, fetched);
        var (draft, draftParts) = spec.DraftModelPath is { } named ? ResolveModel(named, fetchedDraft) : (null, []);
        var resolved = spec with { ModelPath = model, DraftModelPath = draft, Adapters = [.. spec.Adapters.Select(a => a with { Path = Pinned(a, Resolve(a.Path)) })] };
        return (resolved, resolved.Adapters.Select(a => a.Path).Concat(parts).Concat(draftParts).Sum(p => new FileInfo(p).Length));
    }

    private (string Path, string[] Parts) ResolveModel(string named, string? fetched)
    {
        var model = fetched ?? named;
        string[] parts = [.. SplitFile.All(model).Select(part => fetched is null ? Resolve(part) : RealPath(part))];
        // The other parts are found by the name of the first, which the file that a link leads to does not have.
        return (parts.Length == 1 ? parts[0] : Path.Combine(RealPath(Path.GetDirectoryName(model)!), Path.GetFileName(model)), parts);
    }

    private static string Pinned(AdapterSpec adapter, string real)
    {
        if (adapter.Sha256 is not { } wanted)
            return real;
        using var file = File.OpenRead(real);
        var found = Convert.ToHexStringLower(SHA256.HashData(file));
        return string.Equals(found, wanted, StringComparison.OrdinalIgnoreCase)
            ? real
            : throw new ExpertRefusedException($"'{adapter.Path}' is not the adapter that was named: its SHA-256 is {found}, not {wanted}.");
    }

    /// <summary>One file, with every link followed.</summary>
    /// <exception cref="ExpertRefusedException">The path is relative or outside the roots, or there is no such file.</exception>
    public string Resolve(string path)
    {
        try
        {
            return Resolve(path, path);
        }
        // A restore cannot rewrite the path that a vote has signed.
        catch (ExpertRefusedException) when (Data is not null && RestoredAdapters.Find(Data, path) is { } copy)
        {
            return RealPath(copy);
        }
    }

    /// <inheritdoc cref="Resolve(string)"/>
    /// <param name="model">The file that it was found for. Whoever has allowed a model has allowed its projector, also one that came later.</param>
    public string Resolve(string path, string model)
    {
        if (!Path.IsPathFullyQualified(path))
            throw new ExpertRefusedException($"'{path}' is not an absolute path.");
        var real = RealPath(path);
        // Judged before it is looked at: outside the roots nobody learns what exists.
        if (!Allows(real) && Allowed?.Has(model) != true && !(ReadAgain() && Allows(real)))
            throw new ExpertRefusedException(
                $"'{path}' is outside the worker's model roots (Mesh:ModelRoots; by default the folders of Mesh:Models, and 'models' in the data folder).");
        return File.Exists(real) ? real : throw new ExpertRefusedException($"The file '{path}' does not exist.");
    }

    private bool Allows(string real)
    {
        lock (_gate)
            return _files.Contains(real) || _roots.Any(root => real.StartsWith(root, StringComparison.Ordinal));
    }

    /// <returns>False: there is nothing to read, or it is malformed. The router tells people of that.</returns>
    private bool ReadAgain()
    {
        try
        {
            if (Named?.Invoke() is not { } specs)
                return false;
            var now = new ModelRoots(ModelCatalog.Roots(specs), [.. specs.SelectMany(FileStamp.FilesOf)]);
            lock (_gate)
            {
                _files.UnionWith(now._files);
                _roots.UnionWith(now._roots);
            }
            return true;
        }
        catch (CatalogException)
        {
            return false;
        }
    }

    /// <summary>The path with every link in it followed; what does not exist is taken as written.</summary>
    public static string RealPath(string path)
    {
        var full = Path.GetFullPath(path);
        for (var links = 0; links < 40; links++)
        {
            if (FirstLink(full) is not { } next)
                return full;
            full = next;
        }
        throw new ExpertRefusedException($"'{path}' goes through too many links.");
    }

    private static string? FirstLink(string full)
    {
        var root = Path.GetPathRoot(full)!;
        var parts = full[root.Length..].Split(Path.DirectorySeparatorChar, StringSplitOptions.RemoveEmptyEntries);
        var current = root;
        for (var i = 0; i < parts.Length; i++)
        {
            var next = Path.Combine(current, parts[i]);
            if (new FileInfo(next).LinkTarget is { } target)
                return Path.GetFullPath(Path.Combine([target, .. parts[(i + 1)..]]), current);
            current = next;
        }
        return null;
    }
}
