using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Timing;
using Mesh.Inference;
using Mesh.Inference.Tokenizer;
using Mesh.Platform.Paths;
using Mesh.Pools.Experts;

namespace Mesh.Workers;

/// <summary>The tokenizer files that workers have sent. Only a file that is safe to load is kept, so one that is here needs no second trial.</summary>
public sealed partial class TokenizerFiles(
    IRunners runners, IConfiguration configuration, TimeProvider time, ILogger<TokenizerFiles> log,
    long maxBytes = TokenizerFiles.MaxBytes) : ITokenizerFiles, IDisposable
{
    /// <summary>Room for about fifty large vocabularies.</summary>
    private const long MaxBytes = 512 << 20;

    private const int MaxRemembered = 4096, TrialsAtOnce = 2, HashDigits = 64;
    private const string SeeLog = "The router's log says why.", Unusable = $"It fails to load or to tokenize text. {SeeLog}";

    /// <summary>Enough for the largest tokenizer over a slow uplink.</summary>
    private static readonly TimeSpan SendTimeout = TimeSpan.FromMinutes(5);

    private readonly TokenizerFolder _folder = new(configuration[PathSettings.Data], maxBytes, time);
    private readonly ConcurrentDictionary<string, Known> _known = [];
    private readonly ConcurrentDictionary<string, bool> _unusable = [];
    private readonly ConcurrentDictionary<string, Fetch> _fetches = [];
    private readonly SemaphoreSlim _trials = new(TrialsAtOnce);

    public string? Find(ModelCard card) => card.TokenizerFile is not { } hash
        ? !card.IsJoined && Path.IsPathFullyQualified(card.ModelPath) && File.Exists(card.ModelPath) ? card.ModelPath : null
        : IsHash(hash) && Look(hash, card) is { } known && known.Facts.Contradicts(card) is null ? known.Path : null;

    public async Task FetchAsync(ReplicaId replica, ModelCard card, bool isProven, CancellationToken cancellationToken)
    {
        if (card.TokenizerFile is not { } hash)
            return;
        // It becomes a file's name.
        if (!IsHash(hash))
            throw new InvalidDataException($"The hash of its tokenizer must be {HashDigits} lowercase hex digits.");
        var mine = new Fetch(card.IsJoined);
        while (_fetches.GetOrAdd(hash, mine) is var other && other != mine)
        {
            // A slow machine must not hold up the mesh's own workers.
            if (other.IsJoined && !mine.IsJoined)
                await other.Overtaken.CancelAsync();
            await other.Ended.Task.WaitAsync(cancellationToken);
        }
        try
        {
            if (Look(hash, card) is { } known)
                Check(known.Facts, card);
            else if (!isProven && _unusable.ContainsKey(hash))
                throw new InvalidDataException(Unusable);
            else
                await KeepAsync(replica, card, hash, await ReceiveAsync(replica, mine, cancellationToken), isProven, cancellationToken);
        }
        finally
        {
            _fetches.TryRemove(hash, out _);
            mine.Ended.SetResult();
        }
    }

    public void Dispose() => _folder.Dispose();

    private static bool IsHash(string text) => text.Length == HashDigits && text.All(char.IsAsciiHexDigitLower);

    private static void Check(VocabularyFacts facts, ModelCard card)
    {
        if (facts.Contradicts(card) is { } what)
            throw new InvalidDataException($"The {what} that it reports does not match the tokenizer file that it names.");
    }

    private Known? Look(string hash, ModelCard card)
    {
        if (_known.TryGetValue(hash, out var known) && File.Exists(known.Path))
            return known.IsOwn || card.IsJoined ? known : _known[hash] = known with { IsOwn = true };
        _known.TryRemove(hash, out _);
        try
        {
            return _folder.Find(hash) is { } path ? _known[hash] = new(path, VocabularyFacts.Read(path), !card.IsJoined) : null;
        }
        catch (ModelLoadException)
        {
            return null;   // removed meanwhile
        }
    }

    private async Task<byte[]> ReceiveAsync(ReplicaId replica, Fetch fetch, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(SendTimeout, time, cancellationToken, fetch.Overtaken.Token);
        try
        {
            return await FilePiece.ReceiveAsync((offset, token) => runners.Of(replica).TokenizerAsync(replica, offset, token), deadline.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ExpertUnreachableException(replica.Name, "It did not send its tokenizer in time.");
        }
        catch (InvalidDataException fault)
        {
            throw new InvalidDataException($"It sent an invalid tokenizer file. {fault.Message}", fault);
        }
    }

    private async Task KeepAsync(ReplicaId replica, ModelCard card, string hash, byte[] bytes, bool isProven, CancellationToken cancellationToken)
    {
        if (TokenizerFolder.HashOf(bytes) != hash)
            throw new InvalidDataException("The tokenizer file that it sent does not have the hash that it reports.");
        string? written = null;
        try
        {
            written = _folder.Write(bytes);
            var facts = VocabularyFacts.Read(written);
            Check(facts, card);
            if (!isProven && await FindFaultAsync(written, cancellationToken) is { } fault)
                throw new ModelLoadException(fault);
            _known[hash] = new(_folder.Keep(written, hash, Worth), facts, !card.IsJoined);
            foreach (var (gone, _) in _known.Where(known => !File.Exists(known.Value.Path)))
                _known.TryRemove(gone, out _);
        }
        catch (ModelLoadException fault)
        {
            if (_unusable.Count >= MaxRemembered)
                _unusable.Clear();
            _unusable[hash] = true;
            LogUnusable(replica.Name, fault.Message);
            throw new InvalidDataException(Unusable);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            LogUnusable(replica.Name, fault.Message);
            throw new InvalidDataException($"The router cannot store or check its tokenizer. {SeeLog}");
        }
        finally
        {
            if (File.Exists(written))
                File.Delete(written);
        }
    }

    private async Task<string?> FindFaultAsync(string path, CancellationToken cancellationToken)
    {
        await _trials.WaitAsync(cancellationToken);
        try
        {
            return await TokenizerTrial.FindFaultAsync(path, time, cancellationToken);
        }
        finally
        {
            _trials.Release();
        }
    }

    /// <summary>Files that nobody has named since the start go first, and joined machines cannot push out those of the mesh's own workers.</summary>
    private int Worth(string hash) => _known.GetValueOrDefault(hash) switch { null => 0, { IsOwn: false } => 1, _ => 2 };

    private sealed record Known(string Path, VocabularyFacts Facts, bool IsOwn);

    private sealed record Fetch(bool IsJoined)
    {
        /// <summary>Others may cancel it at any time, so it is left to the garbage collector.</summary>
        public CancellationTokenSource Overtaken { get; } = new();

        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    [LoggerMessage(LogLevel.Warning, "The tokenizer of expert {Expert} cannot be used: {Reason}")]
    private partial void LogUnusable(ExpertId expert, string reason);
}
