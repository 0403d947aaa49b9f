using Mesh.Inference.Native;

namespace Mesh.Inference.Tokenizer;

/// <summary>
/// What a code model reads when it shall write what is missing in the middle of a file: other files of the repository, then what comes before and behind the gap,
/// each behind a control token of its vocabulary.
/// </summary>
internal sealed class InfillMarkup(ModelTokenizer tokenizer, nint vocabulary)
{
    private readonly int _prefix = Vocabulary.llama_vocab_fim_pre(vocabulary);
    private readonly int _suffix = Vocabulary.llama_vocab_fim_suf(vocabulary);
    private readonly int _middle = Vocabulary.llama_vocab_fim_mid(vocabulary);
    private readonly int _repository = Vocabulary.llama_vocab_fim_rep(vocabulary);
    private readonly int _file = Vocabulary.llama_vocab_fim_sep(vocabulary);

    /// <summary>Null for a model that was not trained for it.</summary>
    public int[]? Encode(string before, string behind, IReadOnlyList<(string Name, string Text)> others)
    {
        if (_prefix < 0 || _suffix < 0 || _middle < 0)
            return null;
        var tokens = new List<int>();
        if (others.Count > 0 && _repository >= 0)
            Add(_repository, "project\n");
        foreach (var (name, text) in others)
            Add(_file, _file >= 0 ? $"{name}\n{text}" : $"\n\n--- {name} ---\n\n{text}");
        if (others.Count > 0 && _file >= 0)
            Add(_file, "file\n");
        // llama-server puts it here, behind the other files.
        if (Vocabulary.llama_vocab_get_add_bos(vocabulary) != 0)
            Add(tokenizer.Begin, "");
        Add(_prefix, before);
        Add(_suffix, behind);
        Add(_middle, "");
        return [.. tokens];

        void Add(int control, string text)
        {
            if (control >= 0)
                tokens.Add(control);
            tokens.AddRange(tokenizer.Encode(text));
        }
    }
}
