using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Texts;
using Mesh.Hub.Progress;
using Mesh.Joining.Dialling;
using Mesh.Platform.Catalog;
using Mesh.Platform.Files;
using Mesh.Platform.Power;
using Mesh.Runner.Experts;
using Mesh.Tunnels;

namespace Mesh.Joining.Fetching;

/// <summary>Gets the experts that the mesh needs most into a folder, with a catalogue of them. Models of the hub are only named: they are downloaded when they load.</summary>
/// <param name="folder">Holds nothing else. Files are named by their hashes, so the mesh chooses no path.</param>
/// <param name="ask">Makes a call to any gateway that answers.</param>
/// <param name="progress">Gets a line for each tenth of a download, unless that is small.</param>
public sealed class ModelFetcher(string folder, Func<Func<IOfferSource, Task>, Task> ask, FileHashes hashes, Action<string> say, TextWriter progress, TimeProvider time)
{
    private const string Partial = ".partial";

    /// <summary>Stays free on the disk.</summary>
    private const long Reserve = 64L << 20;

    /// <summary>A smaller download is over before anybody has read ten lines about it.</summary>
    private const long MinShownBytes = 16L << 20;

    /// <summary>It gives up after so long without an answer or a byte.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1), Pause = TimeSpan.FromSeconds(1);

    private long _heard;

    public static string CatalogueIn(string folder) => Path.Combine(folder, "catalogue.json");

    /// <summary>The machine's own models. Their files stay, also in this folder.</summary>
    public IReadOnlyList<ExpertSpec> Spared { get; init; } = [];

    /// <summary>Whether the machine has an own model in its place.</summary>
    public Func<Offer, bool> IsOwn { get; init; } = _ => false;

    /// <summary>See <see cref="VotedOffers"/>.</summary>
    public Func<Offers, Offers> Narrow { get; init; } = offers => offers;

    /// <summary>Called when the catalogue has changed, before files are deleted.</summary>
    public Action OnChanged { get; init; } = () => { };

    /// <summary>The catalogue's experts, if all their files are there.</summary>
    public static IReadOnlyList<ExpertSpec> HeldIn(string folder)
    {
        try
        {
            return [.. ModelCatalog.Read(CatalogueIn(folder), folder).Where(spec =>
                spec.Adapters.Select(adapter => adapter.Path).Concat(HubModels.IsNamed(spec) ? [] : SplitFile.All(spec.ModelPath)).All(File.Exists))];
        }
        catch (CatalogException)
        {
            return [];
        }
    }

    /// <summary>What the machine holds stays for as long as the mesh lists it, even if the mesh cannot send it now.</summary>
    /// <param name="memory">The machine's budget.</param>
    /// <param name="isCached">See <see cref="OfferChoice.Of"/>.</param>
    /// <returns>The path of the catalogue, or <see cref="ServedModels.None"/>.</returns>
    /// <exception cref="JoinRefusedException">Nothing fits, or nothing can be had.</exception>
    public async Task<string> FetchAsync(long memory, Func<Offer, bool> isCached, CancellationToken cancellationToken)
    {
        try
        {
            Offers offers = null!;
            await RetryAsync(async source => offers = await source.OffersAsync(cancellationToken), cancellationToken);
            (var listed, offers) = (offers.Listed ?? [], Narrow(offers));
            var (before, held) = (Directory.CreateDirectory(folder).GetFiles("*.gguf*"), HeldIn(folder).Select(spec => spec.Id).ToArray());
            var kept = held.Intersect(offers.Listed ?? offers.Experts.Select(offer => offer.Expert)).ToArray();
            offers = offers with { Experts = [.. offers.Experts.Where(offer => !IsOwn(offer)).OrderBy(offer => !kept.Contains(offer.Expert))] };
            if (kept.Length < held.Length)
            {
                say($"The mesh has removed {string.Join(", ", held.Except(kept))}{(held.Except(kept).Any(listed.Contains) ? " from here" : "")}.");
                Write(kept, [], offers);
                // The same files may come back under another name.
                if (offers.Experts.All(offer => kept.Contains(offer.Expert) || offer.MemoryBytes > memory))
                    Sweep([]);
            }
            var chosen = OfferChoice.Of(offers, memory, new DriveInfo(folder).AvailableFreeSpace + before.Sum(file => file.Length) - Reserve, isCached);
            if (chosen.Count == 0)
            {
                say(offers.Split.Count > 0 ? $"This machine offers {Sizes.Of(memory)} of memory for a part of {string.Join(", ", offers.Split)}."
                    : $"The mesh has not downloaded {string.Join(", ", offers.Undecided)} yet. This machine stays, in case a model has to be split.");
                return ServedModels.None;
            }
            foreach (var notice in OfferChoice.Notices(offers))
                say(notice);
            if (chosen.Any(offer => !kept.Contains(offer.Expert)))
                say($"This machine takes {chosen.Count} of the mesh's experts: {string.Join(", ", chosen.Select(offer => offer.Expert))}.");
            var experts = new List<Fetched>();
            foreach (var offer in chosen)
                experts.Add(new(offer, await FilesAsync(offer.Expert, cancellationToken)));
            Sweep(experts);
            foreach (var expert in experts)
                await DownloadAsync(expert.Offer.Expert, expert.Required, cancellationToken);
            // Last, so that they take no model's room.
            foreach (var expert in experts)
            {
                var (id, files) = (expert.Offer.Expert, expert.Files);
                if (await TryDownloadAsync(expert, files.Projector, expert.Required.Length, cancellationToken) is { } why)
                    say($"Failed to fetch the projector of {id}, so it reads only text here. {why}");
                if (await TryDownloadAsync(expert, files.Head, expert.Names.Length - 1, cancellationToken) is { } reason)
                    say($"Failed to fetch the draft head of {id}, so it may be slower here. {reason}");
            }
            Write(kept, experts, offers);
            Sweep(experts);
            return CatalogueIn(folder);
        }
        catch (Exception fault) when (fault is HttpRequestException or IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw new JoinRefusedException($"Failed to fetch the mesh's models. {fault.Message} {OfferChoice.Advice}");
        }
    }

    /// <summary>In the mesh's order, which chooses the family of the default model.</summary>
    private void Write(ExpertId[] kept, List<Fetched> fetched, Offers offers)
    {
        var old = kept.Length == 0 ? [] : JsonNode.Parse(TextFile.Read(CatalogueIn(folder)), documentOptions: JsonFile.Syntax)!["experts"]!.AsArray();
        List<ExpertId> order = [.. offers.Listed ?? []];
        JsonNode[] entries = [.. fetched.Select(EntryOf).Concat(old.Select(entry => entry!.DeepClone()).IntersectBy(kept, IdOf)).DistinctBy(IdOf)
            .OrderBy(entry => order.IndexOf(IdOf(entry)))];
        if (entries.Length == 0)
            File.Delete(CatalogueIn(folder));
        else
            DurableFile.Write(CatalogueIn(folder), JsonSerializer.SerializeToUtf8Bytes(new JsonObject { ["experts"] = new JsonArray(entries) }));
        OnChanged();

        static ExpertId IdOf(JsonNode entry) => ExpertId.FromText((string?)entry["name"] ?? "");
    }

    /// <summary>Deletes the files that no model needs. Windows keeps one that is still loaded, until the next time.</summary>
    private void Sweep(List<Fetched> coming)
    {
        var needed = HeldIn(folder).Concat(Spared).SelectMany(FileStamp.FilesOf).Select(Path.GetFileName)
            .Concat(coming.SelectMany(expert => expert.Names)).ToHashSet();
        foreach (var path in Directory.GetFiles(folder, "*.gguf*").Where(path => !needed.Contains(Path.GetFileName(path).Replace(Partial, ""))))
            BestEffort.Try(() =>
            {
                File.Delete(path);
                return path;
            });
    }

    private async Task<OfferedFiles> FilesAsync(ExpertId expert, CancellationToken cancellationToken)
    {
        OfferedFiles? files = null;
        // The gateway waits some seconds before it answers with nothing.
        for (var round = 0; files is null; round++)
        {
            if (round == 1)
                say($"The mesh is computing the hash of the files of {expert}.");
            await RetryAsync(async source => files = await source.FilesAsync(expert, cancellationToken), cancellationToken);
        }
        return files.Parts.Concat(files.Adapters).Concat(new[] { files.Projector, files.Head }.OfType<OfferedFile>())
            .All(file => file is { Sha256.Length: 64, Bytes: >= 0 } && file.Sha256.All(char.IsAsciiHexDigitLower))
            ? files
            : throw new InvalidDataException($"The list of the files of '{expert}' is invalid.");
    }

    /// <summary>For an optional file. The catalogue names a projector all the same, so the card says that it is missing.</summary>
    /// <returns>Null, or why it failed.</returns>
    private async Task<string?> TryDownloadAsync(Fetched expert, OfferedFile? file, int index, CancellationToken cancellationToken)
    {
        if (file is null)
            return null;
        var (id, name) = (expert.Offer.Expert, expert.Names[index]);
        try
        {
            var missing = file.Bytes - new DirectoryInfo(folder).GetFiles(name + "*").Sum(there => there.Length);
            if (missing > 0 && missing > new DriveInfo(folder).AvailableFreeSpace - Reserve)
                throw new IOException($"It needs {Sizes.Of(missing)} of disk space.");
            await DownloadAsync(id, [(index, file, name)], cancellationToken);
            return null;
        }
        catch (Exception fault) when (fault is HttpRequestException or IOException or InvalidDataException)
        {
            return fault.Message;
        }
    }

    private async Task DownloadAsync(ExpertId id, (int Index, OfferedFile File, string Name)[] files, CancellationToken cancellationToken)
    {
        var (done, total) = (0L, files.Sum(one => one.File.Bytes));
        var lines = new ProgressLines(total < MinShownBytes ? TextWriter.Null : progress, isTerminal: false, time);
        foreach (var (index, file, name) in files)
        {
            var path = Path.Combine(folder, name);
            // What an earlier try has left may be damaged, so a wrong hash gets a second download.
            for (var tries = 0; !File.Exists(path) || await hashes.OfAsync(path).WaitAsync(cancellationToken) != file.Sha256; tries++)
            {
                if (tries == 2)
                    throw new InvalidDataException($"A file of '{id}' does not have the hash that the mesh gave for it.");
                File.Delete(path);
                await DownloadAsync(id, index, file, path, bytes => lines.Report(new(id.Value, done + bytes, total)), cancellationToken);
            }
            done += file.Bytes;
        }
    }

    /// <summary>Goes on where an earlier try has stopped. The file gets its name only if its hash is right.</summary>
    private async Task DownloadAsync(ExpertId expert, int index, OfferedFile file, string path, Action<long> report, CancellationToken cancellationToken)
    {
        using var awake = KeepAwake.Shared.Hold();
        string hash;
        await using (var partial = new FileStream(path + Partial, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None, bufferSize: 0))
        {
            partial.Seek(0, SeekOrigin.End);
            while (partial.Position < file.Bytes)
                await RetryAsync(source => source.DownloadAsync(expert, index, partial.Position, file.Bytes, async bytes =>
                {
                    await partial.WriteAsync(bytes, cancellationToken);
                    _heard = time.GetTimestamp();
                    report(partial.Position);
                }, cancellationToken), cancellationToken);
            partial.Flush(flushToDisk: true);
            partial.Position = 0;
            hash = Convert.ToHexStringLower(await SHA256.HashDataAsync(new BufferedStream(partial, 1 << 20), cancellationToken));
        }
        if (hash != file.Sha256)
        {
            File.Delete(path + Partial);
            return;
        }
        File.Move(path + Partial, path);
        hashes.Remember(path, hash);
    }

    private async Task RetryAsync(Func<IOfferSource, Task> call, CancellationToken cancellationToken)
    {
        _heard = time.GetTimestamp();
        for (var isSaid = false; ; isSaid = true)
            try
            {
                await ask(call);
                return;
            }
            catch (HttpRequestException fault) when (time.GetElapsedTime(_heard) < Patience)
            {
                if (!isSaid)
                    say($"{fault.Message} Trying again.");
                await Task.Delay(Pause, time, cancellationToken);
            }
    }

    private JsonObject EntryOf(Fetched expert)
    {
        var (files, template) = (expert.Files, $"{expert.Offer.Expert}.jinja");
        if (files.ChatTemplate is { } text)
            DurableFile.Write(Path.Combine(folder, template), Encoding.UTF8.GetBytes(text));
        var entry = new JsonObject
        {
            ["name"] = expert.Offer.Expert.Value,
            ["path"] = files.Parts.Count > 0 ? expert.Names[0]
                : expert.Offer.Hub is { } name && ModelName.IsOfHub(name) ? name
                : throw new InvalidDataException($"The mesh names no model for '{expert.Offer.Expert}'."),
            ["adapters"] = new JsonArray([.. files.Adapters.Select((adapter, i) => new JsonObject { ["path"] = expert.Names[files.Parts.Count + i], ["scale"] = adapter.Scale })]),
            ["chat_template"] = files.ChatTemplate is null ? null : template,
            ["description"] = files.Description,
            ["contextLength"] = files.ContextLength,
        };
        if (files.Projector is not null)
            entry["projector"] = expert.Names[expert.Required.Length];
        else if (files.ProjectorName is { } projector)
            entry["projector"] = ModelName.IsOfHub(projector) && ModelFiles.IsGguf(projector) ? projector : (JsonNode)false;
        return entry;
    }

    private sealed record Fetched(Offer Offer, OfferedFiles Files)
    {
        /// <summary>All but the projector and the head.</summary>
        public (int Index, OfferedFile File, string Name)[] Required => [.. Files.Parts.Concat(Files.Adapters).Select((file, i) => (i, file, Names[i]))];

        /// <summary>Of its files in the folder, by their numbers.</summary>
        public string[] Names { get; } =
        [
            .. NamesOf(Files.Parts), .. Files.Adapters.Append(Files.Projector).OfType<OfferedFile>().Select(file => $"{file.Sha256}.gguf"),
            // A head is found by its model's name, so the catalogue needs no field for it.
            .. Files.Head is { } head ? [$"mtp-{FileStem.OfName(NamesOf(Files.Parts).FirstOrDefault(head.Sha256))}.gguf"] : Array.Empty<string>(),
        ];

        /// <summary>llama.cpp finds the parts of a model by their common name.</summary>
        private static IEnumerable<string> NamesOf(IReadOnlyList<OfferedFile> parts)
        {
            var common = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Concat(parts.Select(part => part.Sha256)))));
            return parts.Select((part, i) => parts.Count == 1 ? $"{part.Sha256}.gguf" : new SplitFile(common, 1, parts.Count).PathOf(i + 1));
        }
    }
}
