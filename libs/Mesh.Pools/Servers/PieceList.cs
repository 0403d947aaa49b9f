using System.Collections.Frozen;
using System.Text;
using System.Text.Json.Nodes;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Servers;
using Mesh.Pools.Experts;
using Mesh.Templates;

namespace Mesh.Pools.Servers;

/// <summary>
/// Stands in for the tokenizer of a server's model, for one request. Its tokens are the pieces that the server has sent, so stop strings, traces and parts treat
/// them like any others. Their numbers mean nothing to a client. Whatever needs the real tokenizer throws an <see cref="ApiException"/>. Safe for concurrent use.
/// </summary>
public sealed class PieceList : ITokenizer
{
    private readonly List<(ServerEventKind Kind, byte[] Text, byte[] Token)> _pieces = [];

    public int VocabularySize => 0;
    public IReadOnlySet<int> EndTokens => FrozenSet<int>.Empty;
    public string Fingerprint => "";
    public string ChatTemplate => "";
    public int Begin => -1;
    public int End => -1;
    public ThoughtMarks? Thoughts => null;
    public ToolCallForm? Calls => null;

    public static ApiException NoTokenizer(string field = "model") =>
        ApiErrors.Unsupported(field, $"Unsupported value for '{field}': the model runs on another server, so the mesh has neither its tokens nor its chat template.");

    /// <param name="text">What it adds to the answer.</param>
    /// <param name="token">What log-probabilities list for it, if that differs.</param>
    /// <returns>Its number.</returns>
    public int Add(ServerEventKind kind, string text, byte[]? token = null)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        lock (_pieces)
        {
            _pieces.Add((kind, bytes, token ?? bytes));
            return _pieces.Count - 1;
        }
    }

    public (ServerEventKind Kind, byte[] Text, byte[] Token) At(int piece)
    {
        lock (_pieces)
            return (uint)piece < _pieces.Count ? _pieces[piece] : throw NoTokenizer();
    }

    public ReadOnlySpan<byte> Piece(int token) => At(token).Token;

    public string Decode(ReadOnlySpan<int> tokens) => string.Concat(tokens.ToArray().Select(piece => Encoding.UTF8.GetString(At(piece).Text)));

    public string DecodeWhole(ReadOnlySpan<int> tokens) => Decode(tokens);

    public int[] Encode(string text, bool addSpecial = false, bool parseSpecial = false) => throw NoTokenizer();

    public int[] Encode(IReadOnlyList<(string Text, bool IsMarkup)> chat) => throw NoTokenizer();

    public int[]? EncodeInfill(string before, string behind, IReadOnlyList<(string Name, string Text)> others) => throw NoTokenizer();

    public int[] EncodePair(string query, string document) => throw NoTokenizer();

    public IReadOnlyList<(string Text, bool IsMarkup)> WriteChat(
        IReadOnlyList<ChatTurn> turns, ChatEnd end = ChatEnd.NewAnswer, JsonObject? variables = null, IEnumerable<string>? tools = null) => throw NoTokenizer();
}

/// <summary>Gives each lease on a server's model a new <see cref="PieceList"/>.</summary>
public sealed class PieceLists : ITokenizerSource
{
    public string? Fingerprint => "";

    public ITokenizer Current => new PieceList();

    public ITokenizer Of(ExpertId expert, ModelCard card) => Current;
}
