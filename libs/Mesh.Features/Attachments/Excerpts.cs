using Mesh.Contracts.Documents;
using Mesh.Documents.Search;

namespace Mesh.Features.Attachments;

/// <summary>Chooses what a model reads of files that are too long for its context.</summary>
internal static class Excerpts
{
    /// <summary>Small files stay whole as long as they leave the others this share of the room.</summary>
    private const int SearchShare = 3;

    /// <summary>A small context gets shorter passages, so that several fit.</summary>
    private const int MinPassages = 8, MinPassageTokens = 16;

    private const int Separator = 2;

    /// <param name="question">Null: it is still to come, so no passage is worth reading.</param>
    /// <returns>The files that cannot be given whole, each with its passages in their order.</returns>
    public static Dictionary<LoadedFile, List<Passage>> Choose(IReadOnlyList<LoadedFile> files, FileRoom room, string? question)
    {
        var (chosen, free) = (new Dictionary<LoadedFile, List<Passage>>(), room.Tokens);
        var sizes = files.ToDictionary(
            file => file, file => room.IsFarTooLong(file.Document?.Text ?? "") ? int.MaxValue : room.Count(FilePrompt.Whole(file)));
        if (sizes.Values.Sum(size => (long)size) <= free)
            return chosen;
        foreach (var (file, size) in sizes.OrderBy(one => one.Value))
        {
            var frame = room.Count(FilePrompt.Mention(file) + FilePrompt.Excerpts(file, []));
            var isWhole = size <= frame || size <= free - room.Tokens / SearchShare;
            free -= isWhole ? size : frame;
            if (!isWhole)
                chosen[file] = [];
        }
        if (question is null)
            return chosen;
        var length = Math.Clamp(free / MinPassages, MinPassageTokens, Passages.DefaultTokens);
        Found[] all = [.. files.Where(chosen.ContainsKey)
            .SelectMany(file => Passages.Of(file.Document!, length).Select((passage, i) => new Found(file, i, passage)))];
        var fitting = Ranked(all, question).TakeWhile(one => (free -= room.Count(FilePrompt.Excerpt(one.Passage)) + Separator) >= 0);
        foreach (var found in fitting.OrderBy(one => one.Index))
            chosen[found.File].Add(found.Passage);
        return chosen;
    }

    /// <summary>
    /// Each file's first passage follows the best match, because it says what the file is. Without a match, all files are read from their start.
    /// </summary>
    private static IEnumerable<Found> Ranked(Found[] all, string question)
    {
        Found[] matches = [.. PassageIndex.Rank(Array.ConvertAll(all, one => one.Passage), question).Select(place => all[place])];
        return matches is [] ? all.OrderBy(one => one.Index) : matches[..1].Union(all.Where(one => one.Index == 0)).Union(matches);
    }

    /// <param name="Index">Among the passages of its file.</param>
    private readonly record struct Found(LoadedFile File, int Index, Passage Passage);
}
