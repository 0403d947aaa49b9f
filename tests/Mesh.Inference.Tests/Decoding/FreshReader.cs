using Mesh.Contracts.Images;
using Mesh.Inference.Decoding;
using Mesh.Inference.Images;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;

namespace Mesh.Inference.Tests.Decoding;

/// <summary>The reference for long texts: an empty context that keeps every position, and reads the whole text each time.</summary>
internal sealed class FreshReader : IDisposable
{
    private const int BatchTokens = 512;
    private readonly ModelHandle _model;
    private readonly ContextHandle _context;
    private readonly BatchBuffer _batch = new(BatchTokens);
    private readonly int _vocabulary;

    public FreshReader(string path, uint cells = 8192)
    {
        _model = ModelHandle.Load(path, KernelChoice.For(path));
        _context = ContextHandle.Create(_model, ContextHandle.DefaultParams() with { Cells = cells, Threads = 1, BatchThreads = 1, SwaFull = 1 });
        _vocabulary = Vocabulary.llama_vocab_n_tokens(_model.Vocabulary);
        EndOfMessage = Vocabulary.llama_vocab_eos(_model.Vocabulary);
        Letters = [.. Enumerable.Range('a', 26).Select(letter => TokenOf((byte)letter))];
    }

    public int EndOfMessage { get; }

    /// <summary>Those that texts may have.</summary>
    public List<ImageChunk> Images { get; } = [];

    /// <summary>The tokens of a to z.</summary>
    public int[] Letters { get; }

    /// <summary>Natural log-probabilities of every token after each of the text's last tokens.</summary>
    /// <param name="apart">So many tokens at the end get a batch of their own.</param>
    public double[][] LastRows(ReadOnlySpan<int> text, int count = 1, int apart = 0)
    {
        var rows = new List<double[]>();
        _context.Clear();
        for (var (from, position) = (0, 0); from < text.Length; from += _batch.Count)
        {
            _batch.Clear();
            if (text[from] is var first && Images.Find(image => image.Cells[0] == first) is { Shape: var shape } chunk)
            {
                _batch.Fill(chunk, 0, shape.Cells, position, 0);
                position += shape.Columns > 0 ? Math.Max(shape.Columns, shape.Cells / shape.Columns) : shape.Cells;
            }
            var end = from < text.Length - apart ? text.Length - apart : text.Length;
            for (var i = from; i < Math.Min(end, from + BatchTokens) && !ImageCells.IsCell(text[i]); i++)
                _batch.Add(text[i], position++, 0, output: i >= text.Length - count);
            _context.SetCausal(_batch.Image?.Shape.IsCausal ?? true);
            Assert.Equal(DecodeResult.Ok, _context.Decode(_batch.Native));
            for (var i = 0; i < _batch.Count; i++)
                if (_batch.HasOutput(i))
                    rows.Add(BareLoop.LogSoftmax(_context.Logits(i, _vocabulary)));
        }
        return [.. rows];
    }

    /// <summary>A message with its end. Each has letters of its own, so that the loss of a part changes what follows.</summary>
    public int[] Message(Random random, int tokens)
    {
        var letters = random.GetItems(Letters, 4);
        return [.. random.GetItems(letters, tokens - 2), EndOfMessage, Letters[0]];
    }

    public void Dispose()
    {
        _batch.Dispose();
        _context.Dispose();
        _model.Dispose();
    }

    private unsafe int TokenOf(byte letter)
    {
        var token = -1;
        Assert.Equal(1, Vocabulary.llama_tokenize(_model.Vocabulary, &letter, 1, &token, 1, 0, 0));
        return token;
    }
}
