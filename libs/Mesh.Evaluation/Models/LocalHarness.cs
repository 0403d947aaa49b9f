using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Mesh.Contracts.Experts;
using Mesh.Inference.Experts;
using Mesh.Platform.Files;
using Mesh.Training.Scores;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Evaluation.Models;

/// <summary>What a <see cref="LocalHarness"/> asks a model about each text, and how it stores the results.</summary>
internal interface IMeasure<T>
{
    /// <summary>The end of the cache file's name. It has every setting that changes a result.</summary>
    string Suffix { get; }

    /// <summary>How many texts the model gets at once.</summary>
    int AtOnce { get; }

    Task<T> AskAsync(LlamaExpert expert, int number, CancellationToken cancellationToken);

    byte[] Write(T[] results);

    /// <returns>Null: the file is not whole.</returns>
    T[]? Read(byte[] file);
}

/// <summary>Runs a model file over texts, without a mesh. The results are cached in a file.</summary>
/// <param name="cache">Folder for the files; null or empty keeps none.</param>
internal sealed class LocalHarness(string? cache)
{
    /// <param name="onDone">Gets the number of each text that has its result.</param>
    public async Task<T[]> RunAsync<T>(
        ExpertSpec spec, IReadOnlyList<EvalText> texts, IMeasure<T> measure, Action<int> onDone, CancellationToken cancellationToken)
    {
        var kept = string.IsNullOrEmpty(cache) ? null : Path.Combine(Path.GetFullPath(cache), NameOf(spec, texts) + measure.Suffix);
        if (File.Exists(kept) && measure.Read(await File.ReadAllBytesAsync(kept, cancellationToken)) is { } known)
        {
            for (var number = 0; number < texts.Count; number++)
                onDone(number);
            return known;
        }
        await using var expert = await LlamaExpert.LoadAsync(spec, new(), NullLogger.Instance, cancellationToken: cancellationToken);
        var results = new T[texts.Count];
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = measure.AtOnce, CancellationToken = cancellationToken };
        await Parallel.ForAsync(0, texts.Count, parallel, async (number, token) =>
        {
            results[number] = await measure.AskAsync(expert, number, token);
            onDone(number);
        });
        if (kept is not null)
            DurableFile.Write(kept, measure.Write(results));
        return results;
    }

    /// <summary>The floats of all rows, one after the other.</summary>
    public static byte[] BytesOf(float[][] rows) => MemoryMarshal.AsBytes(rows.SelectMany(row => row).ToArray().AsSpan()).ToArray();

    /// <summary>A hash of the model's files and of the texts' tokens.</summary>
    private static string NameOf(ExpertSpec spec, IReadOnlyList<EvalText> texts)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        using (var model = File.OpenRead(spec.ModelPath))
            hash.AppendData(SHA256.HashData(model));
        foreach (var adapter in spec.Adapters)
        {
            using var file = File.OpenRead(adapter.Path);
            hash.AppendData(SHA256.HashData(file));
            hash.AppendData(BitConverter.GetBytes(adapter.Scale));
        }
        foreach (var text in texts)
        {
            hash.AppendData(BitConverter.GetBytes(text.Unscored));
            hash.AppendData(MemoryMarshal.AsBytes(text.Tokens.AsSpan()));
        }
        return Convert.ToHexStringLower(hash.GetHashAndReset())[..32];
    }
}
