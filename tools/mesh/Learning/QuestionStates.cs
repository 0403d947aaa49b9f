using System.Runtime.InteropServices;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.Gating;
using Mesh.Inference;
using Mesh.Inference.Experts;
using Mesh.Inference.Tokenizer;
using Mesh.Templates;
using Mesh.Tool.Eval;
using Mesh.Training.Scores;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Tool.Learning;

/// <summary>Has a model read questions as the reader of a gate does. What it has read is kept in a file and not read again.</summary>
internal static class QuestionStates
{
    /// <param name="cache">Folder for the file; null keeps none.</param>
    /// <exception cref="ModelLoadException">The reader cannot run here.</exception>
    /// <exception cref="ToolException">It has no hidden state, or too short a context.</exception>
    public static async Task<ReaderState[]> ReadAsync(ExpertSpec spec, IEnumerable<string> questions, string? cache, Action progress, CancellationToken cancellationToken)
    {
        using var tokenizer = ModelTokenizer.Load(spec.ModelPath, spec.ChatTemplate);
        EvalText[] texts = [.. questions.Select((question, number) => new EvalText("", number, 0, QuestionPrompt.Encode(tokenizer, question), Unscored: 1))];
        var kept = cache is null ? null : Path.Combine(cache, $"{Scorer.NameOf(spec, texts)}.states");
        var bytes = File.Exists(kept) ? await File.ReadAllBytesAsync(kept, cancellationToken) : [];
        if (bytes.Length == 0 || bytes.Length % (texts.Length * sizeof(float)) != 0)
        {
            bytes = await AskAsync(spec, texts, progress, cancellationToken);
            if (kept is not null)
            {
                Directory.CreateDirectory(cache!);
                // The file does not say how wide a state is, so one that was cut off could pass for whole.
                await File.WriteAllBytesAsync(kept + ".new", bytes, cancellationToken);
                File.Move(kept + ".new", kept, overwrite: true);
            }
        }
        var values = MemoryMarshal.Cast<byte, float>(bytes).ToArray();
        return [.. values.Chunk(values.Length / texts.Length).Select(state => new ReaderState(spec.Id.Value, state))];
    }

    private static async Task<byte[]> AskAsync(ExpertSpec spec, EvalText[] texts, Action progress, CancellationToken cancellationToken)
    {
        await using var reader = await LlamaExpert.LoadAsync(spec, new(), NullLogger.Instance, cancellationToken: cancellationToken);
        if (reader.Card.EmbeddingsOnly || reader.Card.Ranks)
            throw ToolException.Usage($"'{reader.Expert}' only embeds or ranks texts: it cannot be the reader.");
        if (texts.Max(text => text.Tokens.Length) is var longest && longest > reader.Card.ContextLength)
            throw ToolException.Usage($"A question has {longest} tokens, and the context of '{reader.Expert}' holds {reader.Card.ContextLength}.");
        var values = new List<float>();
        foreach (var text in texts)
        {
            values.AddRange(await reader.LastStateAsync(text.Tokens, cancellationToken));
            progress();
        }
        return MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(values)).ToArray();
    }
}
