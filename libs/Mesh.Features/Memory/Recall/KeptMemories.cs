using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Mesh.Features.Memory.Storage;
using Mesh.Platform.Keys;
using Mesh.Serving.Requests;
using Mesh.Store;

namespace Mesh.Features.Memory.Recall;

/// <summary>A question of a request, and the memories that stand before it.</summary>
/// <param name="Key">A hash of the caller and of the conversation up to the question. A plain prompt has none.</param>
public sealed record Placement(AskedQuestion Question, StoredMemory[] Memories, string? Key);

/// <summary>
/// Gives each question of a conversation the memories that it had before, so the prompt cache holds. It keeps only hashes and ids, which routers share. Safe for concurrent use.
/// </summary>
public sealed class KeptMemories
{
    private const int MaxRecorded = 65_536, MaxKept = 32;

    /// <summary>So many of the last questions are searched if this router has not seen them: after a restart, or where the client has shortened the history.</summary>
    private const int MaxSearched = 5;

    private static readonly JournalTopic Topic = new("placements", MaxRecorded / 4);

    private readonly MemoryFollower _follower;
    private readonly MemoryFinder _finder;
    private readonly MemoryTable _table;
    private readonly SharedJournal _shared;
    private readonly Lock _gate = new();
    private readonly BoundedMap<string[]> _ids = new(MaxRecorded);

    public KeptMemories(MemoryFollower follower, MemoryFinder finder, MemoryTable table, SharedJournal shared)
    {
        (_follower, _finder, _table, _shared) = (follower, finder, table, shared);
        shared.Follow<Dictionary<string, string[]>>(Topic, Apply);
    }

    /// <summary>The last questions, and the earlier ones that have memories, in their order. They get none if the store cannot confirm them.</summary>
    /// <returns>Also whether the conversation goes without a memory for that reason, as far as this router can tell.</returns>
    public async ValueTask<(List<Placement> Placements, bool AreMissing)> PlaceAsync(
        Caller caller, AnswerInput input, AskedQuestion? asked, CancellationToken cancellationToken)
    {
        var isConfirmed = await _follower.ConfirmAsync(caller, cancellationToken);
        var areMissing = !isConfirmed && (!_follower.IsLoaded
            || (asked is not null && _table.MayHaveAnyFor(caller) && await _finder.FindAsync(caller, asked, cancellationToken) is [_, ..]));
        if (input is not AnswerInput.Chat chat)
            return (isConfirmed && asked is not null ? [new(asked, await _finder.FindAsync(caller, asked, cancellationToken), null)] : [], areMissing);
        var (placements, keys) = (new List<Placement>(), KeysOf(caller, chat));
        foreach (var (i, (position, key)) in keys.Index())
        {
            var (ids, isAsked) = (IdsOf(key), position == asked?.Position);
            if (!isConfirmed)
            {
                areMissing |= ids is [_, ..] && _finder.Find(caller, ids).Length > 0;
                // A caller's first memory must not slip into the turns before it.
                if (isAsked && ids is null)
                    placements.Add(new(asked!, [], key));
                continue;
            }
            var isDue = placements.Count < MaxKept && (ids is null ? i >= keys.Count - MaxSearched : ids.Length > 0);
            if ((isAsked ? asked : isDue ? AskedQuestion.At(chat.Turns, position) : null) is not { } question)
                continue;
            var kept = _finder.Find(caller, ids ?? []);
            var isSettled = !isAsked || (kept.Length > 0 && kept.Length == ids!.Length && chat.Turns.Skip(position).Any(turn => turn.Role == "tool"));
            placements.Add(new(question, ids is not null && isSettled ? kept : await _finder.FindAsync(caller, question, cancellationToken), key));
        }
        return (placements, areMissing);
    }

    /// <summary>Only the memories that the questions have had before. Nothing is searched.</summary>
    public async ValueTask<Placement[]> PlaceKeptAsync(Caller caller, AnswerInput.Chat chat, CancellationToken cancellationToken) =>
        !await _follower.ConfirmAsync(caller, cancellationToken) ? [] :
        [
            .. (from turn in KeysOf(caller, chat)
                let memories = _finder.Find(caller, IdsOf(turn.Key) ?? [])
                let question = memories.Length > 0 ? AskedQuestion.At(chat.Turns, turn.Position) : null
                where question is not null
                select new Placement(question, memories, turn.Key)).Take(MaxKept),
        ];

    /// <summary>Notes what a model has read.</summary>
    /// <param name="isShared">Other routers are told, so that they build the same prompt.</param>
    public void Record(IEnumerable<Placement> placements, bool isShared)
    {
        var changed = new Dictionary<string, string[]>();
        foreach (var (_, memories, key) in placements)
            if (key is not null && memories.Select(memory => memory.Id).ToArray() is var ids && IdsOf(key)?.SequenceEqual(ids) != true)
                changed[key] = ids;
        Apply(changed);
        if (isShared && changed.Count > 0)
            _shared.Add(Topic, changed, isUrgent: false);
    }

    private void Apply(Dictionary<string, string[]> placed)
    {
        lock (_gate)
            foreach (var (key, ids) in placed)
                _ids.Set(key, ids);
    }

    private string[]? IdsOf(string key)
    {
        lock (_gate)
            return _ids.Values.GetValueOrDefault(key);
    }

    /// <summary>One for each user turn. System prompts and the results of tools do not count, because clients rewrite them.</summary>
    private static List<(int Position, string Key)> KeysOf(Caller caller, AnswerInput.Chat chat)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var keys = new List<(int, string)>();
        Append(caller.Id);
        foreach (var (i, turn) in chat.Turns.Index().Where(one => one.Item.Role is "user" or "assistant"))
        {
            Append(turn.Content);
            if (turn.Role == "user")
                keys.Add((i, Convert.ToBase64String(hash.GetCurrentHash())));
        }
        return keys;

        void Append(string text)
        {
            hash.AppendData(BitConverter.GetBytes(text.Length));
            hash.AppendData(MemoryMarshal.AsBytes(text.AsSpan()));
        }
    }
}
