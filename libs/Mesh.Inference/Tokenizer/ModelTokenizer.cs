using System.Collections.Frozen;
using System.Text;
using System.Text.Json.Nodes;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Images;
using Mesh.Inference.Gguf;
using Mesh.Inference.Native;
using Mesh.Templates;
using Mesh.Templates.Refusals;

namespace Mesh.Inference.Tokenizer;

/// <summary>The tokenizer of a model file, loaded without its weights. Thread safe.</summary>
public sealed unsafe class ModelTokenizer : ITokenizer, IDisposable
{
    private const int MaxRepeated = 16;   // characters of a text between markup that is tokenized once in a conversation
    private const string Spaces = " \t\n\v\f\r";   // those of isspace in C
    private readonly ModelHandle _model;
    private readonly nint _vocabulary;
    private readonly string _name;
    private readonly byte[] _pieces;
    private readonly int[] _ends;
    private readonly PairMarkup _pair;
    private readonly InfillMarkup _infill;
    private readonly Lazy<ChatMarkup> _chat;
    private readonly Lazy<ChatMarkup> _tools;   // the same, unless the file has a template for requests with tools

    private ModelTokenizer(GgufFile file, ModelHandle model, string? chatTemplate, TimeProvider time, string name)
    {
        (_name, _model, _vocabulary) = (name, model, model.Vocabulary);
        (Fingerprint, OrdinaryTokens, Family) = TokenizerFingerprint.Of(file);
        PromptFormat = TokenizerFingerprint.OfPrompts(file, Fingerprint, chatTemplate);
        _pair = new(this, _vocabulary, file.Text("tokenizer.chat_template.rerank"));
        _infill = new(this, _vocabulary);
        VocabularySize = Vocabulary.llama_vocab_n_tokens(_vocabulary);
        EndTokens = Enumerable.Range(0, VocabularySize).Where(t => Vocabulary.llama_vocab_is_eog(_vocabulary, t) != 0).ToFrozenSet();
        (_pieces, _ends) = ReadPieces();
        ChatTemplate = chatTemplate ?? model.ChatTemplate ?? ChatMarkup.Default;
        var (texts, end) = (file.Strings("tokenizer.ggml.tokens") ?? [], Vocabulary.llama_vocab_eos(_vocabulary));
        _chat = new(() => Markup(ChatTemplate));
        _tools = chatTemplate is null && file.Text("tokenizer.chat_template.tool_use") is { } other ? new(() => Markup(other)) : _chat;

        ChatMarkup Markup(string source) => new(Templates.ChatTemplate.Parse(source, TextOf(Begin), TextOf(end)), Controls(file, texts), time);
        string TextOf(int token) => token >= 0 && token < texts.Count ? texts[token] : "";
    }

    public string Fingerprint { get; }

    /// <summary>SHA-256, lower-case hex; equal for models that can answer together.</summary>
    public string OrdinaryTokens { get; }

    /// <summary>As <see cref="OrdinaryTokens"/>, whatever the vocabulary is padded to.</summary>
    public string Family { get; }

    /// <summary>SHA-256, lower-case hex; equal where conversations become the same tokens. Null for a model without a chat template.</summary>
    public string? PromptFormat { get; }

    public int VocabularySize { get; }

    public string ChatTemplate { get; }

    public int Begin => Vocabulary.llama_vocab_bos(_vocabulary);

    public IReadOnlySet<int> EndTokens { get; }

    public int End => Vocabulary.llama_vocab_eos(_vocabulary) is >= 0 and var end ? end : Vocabulary.llama_vocab_eot(_vocabulary);

    /// <param name="modelPath">A model, or its <see cref="VocabularyFile"/>.</param>
    /// <param name="chatTemplate">In place of the file's own.</param>
    /// <param name="name">What messages call the model; by default its file's name. A vocabulary file has none that people know.</param>
    /// <exception cref="ModelLoadException">The file is missing, corrupt or has no vocabulary.</exception>
    public static ModelTokenizer Load(string modelPath, string? chatTemplate = null, TimeProvider? time = null, string? name = null)
    {
        var file = GgufFile.Read(modelPath);
        var isVocabulary = VocabularyFile.Is(file);
        if (isVocabulary)
            ModelFacts.CheckDistinct(VocabularyFile.TokensOf(file));
        else
            ModelFacts.Read(file);
        name ??= isVocabulary ? "this model" : Path.GetFileName(modelPath);
        var model = ModelHandle.LoadVocabulary(modelPath, preTokenizer: IsLlama3WithoutPreTokenizer(file) ? "llama-bpe" : null);
        return new(file, model, chatTemplate, time ?? TimeProvider.System, name);
    }

    /// <summary>For a model that is loaded with its weights. It is not disposed, and must not be used after the model is.</summary>
    internal static ModelTokenizer Over(ModelHandle model, ExpertSpec spec, TimeProvider time) =>
        new(GgufFile.Read(spec.ModelPath), model, spec.ChatTemplate, time, Path.GetFileName(spec.ModelPath));

    /// <summary>Early files of Llama 3 name none, some of Ollama's among them. llama.cpp would split their texts wrongly.</summary>
    private static bool IsLlama3WithoutPreTokenizer(GgufFile file) =>
        file.Text("tokenizer.ggml.model") == "gpt2" && file.Text("tokenizer.ggml.pre") is null or "" or "default"
        && file.Strings("tokenizer.ggml.tokens") is { } tokens && tokens.Contains("<|start_header_id|>") && tokens.Contains("<|eot_id|>");

    public int[]? EncodeInfill(string before, string behind, IReadOnlyList<(string Name, string Text)> others) => _infill.Encode(before, behind, others);

    public int[] EncodePair(string query, string document) => _pair.Encode(query, document);

    public int[] Encode(string text, bool addSpecial = false, bool parseSpecial = false)
    {
        var tokens = new List<int>();
        Encode(text, addSpecial, parseSpecial, tokens);
        return [.. tokens];
    }

    public ThoughtMarks? Thoughts => _chat.Value.Thoughts;

    public ToolCallForm? Calls => _tools.Value.Calls;

    /// <summary>The tokens of what <see cref="WriteChat"/> writes.</summary>
    public int[] EncodeChat(IReadOnlyList<ChatTurn> turns, ChatEnd end = ChatEnd.NewAnswer, JsonObject? variables = null, IEnumerable<string>? tools = null) =>
        Encode(WriteChat(turns, end, variables, tools));

    public IReadOnlyList<(string Text, bool IsMarkup)> WriteChat(
        IReadOnlyList<ChatTurn> turns, ChatEnd end = ChatEnd.NewAnswer, JsonObject? variables = null, IEnumerable<string>? tools = null)
    {
        try
        {
            return [.. (tools is not null || turns.Any(t => t.Calls.Count > 0) ? _tools : _chat).Value.Render(turns, end, variables, tools)];
        }
        catch (TemplateException fault) when (fault is not ConversationRefusedException)
        {
            throw new TemplateException($"The chat template of {_name} cannot be used. {fault.Message}");
        }
    }

    public int[] Encode(IReadOnlyList<(string Text, bool IsMarkup)> chat)
    {
        var tokens = new List<int>();
        // Each call of llama.cpp looks for all special tokens, which are thousands in some models. Markup and the roles between it come again and again.
        var known = new Dictionary<(string, bool), int[]>();
        for (var i = 0; i < chat.Count; i++)
        {
            var (text, isMarkup) = chat[i];
            // llama.cpp drops the white space beside some control tokens, as in Phi-3, but here it sees each piece alone.
            if (!isMarkup && Has(i - 1, ^1, TokenAttributes.StripsRight))
                text = text[^text.AsSpan().TrimStart(Spaces).Length..];
            if (!isMarkup && Has(i + 1, 0, TokenAttributes.StripsLeft))
                text = text[..text.AsSpan().TrimEnd(Spaces).Length];
            if (!isMarkup && text.Length > MaxRepeated)
                Encode(text, addSpecial: false, parseSpecial: false, tokens);
            else
                tokens.AddRange(Repeated((text, isMarkup)));
        }
        // Some templates write the begin token themselves.
        if (Vocabulary.llama_vocab_get_add_bos(_vocabulary) != 0 && Begin >= 0 && (tokens.Count == 0 || tokens[0] != Begin))
            tokens.Insert(0, Begin);
        return [.. tokens];

        int[] Repeated((string Text, bool IsMarkup) piece) =>
            known.TryGetValue(piece, out var same) ? same : known[piece] = Encode(piece.Text, parseSpecial: piece.IsMarkup);

        bool Has(int piece, Index token, TokenAttributes attribute) => (uint)piece < chat.Count && chat[piece].IsMarkup
            && Repeated(chat[piece]) is [_, ..] markup && Vocabulary.llama_vocab_get_attr(_vocabulary, markup[token]).HasFlag(attribute);
    }

    public ReadOnlySpan<byte> Piece(int token)
    {
        if (ImageCells.IsCell(token))
            return [];
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)token, (uint)VocabularySize, nameof(token));
        var start = token == 0 ? 0 : _ends[token - 1];
        return _pieces.AsSpan(start, _ends[token] - start);
    }

    public string Decode(ReadOnlySpan<int> tokens)
    {
        var decoder = CreateDecoder();
        var text = new StringBuilder();
        foreach (var token in tokens)
            text.Append(decoder.Append(token));
        return text.Append(decoder.Flush()).ToString();
    }

    public string DecodeWhole(ReadOnlySpan<int> tokens)
    {
        var text = new MemoryStream();
        var buffer = new byte[256];
        foreach (var token in tokens)
        {
            text.Write(Piece(token));
            if (Piece(token).IsEmpty && !ImageCells.IsCell(token) && PieceInto(buffer, token, special: true) is > 0 and var length)
                text.Write(buffer, 0, length);
        }
        return Encoding.UTF8.GetString(text.GetBuffer(), 0, (int)text.Length);
    }

    public TokenTextDecoder CreateDecoder() => new(this);

    /// <summary>Tokenizes what makes llama.cpp abort on a bad vocabulary, such as a byte without a token. Call it in a process that may end.</summary>
    public void Exercise()
    {
        const int Run = 64, TwoByteEnd = 0x800, LastLead = 0xF4;
        var tokens = new List<int>();
        // Alone, a byte is part of no longer token. UTF-8 never has 0xC0 or 0xC1.
        foreach (var value in Enumerable.Range(0, LastLead + 1).Except([0xC0, 0xC1]))
            Encode([(byte)value], addSpecial: false, parseSpecial: false, tokens);
        for (var first = 0; first <= 0x10FFFF; first += first < TwoByteEnd ? Run : first / 16)
            Encode(string.Concat(Enumerable.Range(first, Run).Where(Rune.IsValid).Select(char.ConvertFromUtf32)), addSpecial: true, parseSpecial: true, tokens);
        DecodeWhole([.. tokens, .. Enumerable.Range(0, VocabularySize)]);
    }

    public void Dispose() => _model.Dispose();

    private void Encode(string text, bool addSpecial, bool parseSpecial, List<int> into) => Encode(Encoding.UTF8.GetBytes(text), addSpecial, parseSpecial, into);

    private void Encode(byte[] bytes, bool addSpecial, bool parseSpecial, List<int> into)
    {
        var tokens = new int[bytes.Length + 2];
        var count = Tokenize();
        // A space in front, or a normalizer, can make more tokens than there are bytes.
        if (count < 0)
        {
            tokens = new int[-count];
            count = Tokenize();
        }
        into.AddRange(tokens.AsSpan(0, count));

        int Tokenize()
        {
            fixed (byte* source = bytes)
            fixed (int* target = tokens)
                return Vocabulary.llama_tokenize(_vocabulary, source, bytes.Length, target, tokens.Length, addSpecial ? (byte)1 : (byte)0, parseSpecial ? (byte)1 : (byte)0);
        }
    }

    private (byte[] Pieces, int[] Ends) ReadPieces()
    {
        var pieces = new MemoryStream();
        var ends = new int[VocabularySize];
        var buffer = new byte[256];
        for (var token = 0; token < VocabularySize; token++)
        {
            var length = PieceInto(buffer, token);
            if (length < 0)
            {
                buffer = new byte[-length];
                length = PieceInto(buffer, token);
            }
            pieces.Write(buffer, 0, length);
            ends[token] = (int)pieces.Length;
        }
        return (pieces.ToArray(), ends);
    }

    private int PieceInto(byte[] buffer, int token, bool special = false)
    {
        fixed (byte* target = buffer)
            return Vocabulary.llama_token_to_piece(_vocabulary, token, target, buffer.Length, 0, special ? (byte)1 : (byte)0);
    }

    /// <summary>Those of the GGUF token type 3, and end tokens, which llama.cpp gives that type. Other user-defined ones, type 4, are found in any text.</summary>
    private IReadOnlyList<string> Controls(GgufFile file, IReadOnlyList<string> texts)
    {
        var types = file.Array("tokenizer.ggml.token_type");
        if (types is not { Size: 4 } || types.Count != texts.Count)
            return [];
        var kinds = System.Runtime.InteropServices.MemoryMarshal.Cast<byte, int>(types.Bytes);
        var special = new List<string>();
        for (var i = 0; i < texts.Count; i++)
            if ((kinds[i] == 3 || (EndTokens.Contains(i) && Piece(i).IsEmpty)) && texts[i].Length > 0)
                special.Add(texts[i]);
        return special;
    }
}
