using Mesh.Contracts.Steps;

namespace Mesh.Bench.Mix.Replay;

/// <summary>What one model gave to the texts that it has read, kept in a file. It may be read concurrently while nothing is added.</summary>
internal sealed class Recording
{
    /// <summary>Of a token that is not recorded, in nats.</summary>
    private const float UsualScore = -2;

    private readonly OrderedDictionary<ulong, SparseDistribution> _rows = [];
    private readonly Dictionary<ulong, float> _scores = [];
    private readonly string _file;

    public Recording(string file)
    {
        if (!File.Exists(_file = file))
            return;
        using var reader = new BinaryReader(File.OpenRead(file));
        for (var scores = reader.ReadInt32(); scores > 0; scores--)
            _scores.Add(reader.ReadUInt64(), reader.ReadSingle());
        for (var rows = reader.ReadInt32(); rows > 0; rows--)
        {
            var row = _rows[reader.ReadUInt64()] = new() { Tail = reader.ReadSingle() };
            for (var entries = reader.ReadInt32(); entries > 0; entries--)
                row.Add(reader.ReadInt32(), reader.ReadSingle());
        }
    }

    public bool Has(ReadOnlySpan<int> text) => _rows.ContainsKey(KeyOf(text));

    /// <summary>The distribution of the next token. A text that is not recorded gets that of some other text.</summary>
    public SparseDistribution After(ReadOnlySpan<int> text) =>
        KeyOf(text) is var key && _rows.TryGetValue(key, out var row) ? row : _rows.GetAt((int)(key % (ulong)_rows.Count)).Value;

    /// <summary>The log-probability of the text's last token.</summary>
    public float ScoreOf(ReadOnlySpan<int> text) => _scores.GetValueOrDefault(KeyOf(text), UsualScore);

    /// <summary>What is recorded already stays: another batch rounds differently, which could change the texts of other mixes.</summary>
    /// <param name="reply">To a step without drafts that ends the text.</param>
    public void Add(ReadOnlySpan<int> text, StepReply reply)
    {
        for (var i = 0; i < reply.ScoreCount; i++)
            _scores.TryAdd(KeyOf(text[..^(reply.ScoreCount - 1 - i)]), reply.Scores[i]);
        var row = new SparseDistribution();
        row.CopyFrom(reply.Distributions[0]);
        _rows.TryAdd(KeyOf(text), row);
    }

    public void Save()
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_file)!);
        var part = $"{_file}.{Environment.ProcessId}";
        using (var writer = new BinaryWriter(File.Create(part)))
        {
            writer.Write(_scores.Count);
            foreach (var (key, score) in _scores)
            {
                writer.Write(key);
                writer.Write(score);
            }
            writer.Write(_rows.Count);
            foreach (var (key, row) in _rows)
                Write(writer, key, row);
        }
        File.Move(part, _file, overwrite: true);
    }

    private static void Write(BinaryWriter writer, ulong key, SparseDistribution row)
    {
        writer.Write(key);
        writer.Write(row.Tail);
        writer.Write(row.Count);
        for (var i = 0; i < row.Count; i++)
        {
            writer.Write(row.Ids[i]);
            writer.Write(row.LogProbabilities[i]);
        }
    }

    private static ulong KeyOf(ReadOnlySpan<int> text)
    {
        var key = PromptMarks.Empty;
        foreach (var token in text)
            key = PromptMarks.Add(key, token);
        return key;
    }
}
