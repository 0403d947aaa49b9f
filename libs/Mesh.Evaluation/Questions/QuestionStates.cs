using System.Runtime.InteropServices;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.Gating;
using Mesh.Evaluation.Models;
using Mesh.Inference;
using Mesh.Inference.Experts;
using Mesh.Inference.Tokenizer;
using Mesh.Templates;
using Mesh.Training.Scores;

namespace Mesh.Evaluation.Questions;

/// <summary>Has a model read questions as the reader of a gate does.</summary>
public static class QuestionStates
{
    /// <param name="cache">See <see cref="LocalHarness"/>.</param>
    /// <exception cref="ModelLoadException">The reader cannot run here.</exception>
    /// <exception cref="EvaluationException">It has no hidden state, or too short a context.</exception>
    public static async Task<ReaderState[]> ReadAsync(
        ExpertSpec spec, IEnumerable<string> questions, string? cache, Action<int> progress, CancellationToken cancellationToken)
    {
        using var tokenizer = ModelTokenizer.Load(spec.ModelPath, spec.ChatTemplate);
        EvalText[] texts = [.. questions.Select((question, number) => new EvalText("", number, 0, QuestionPrompt.Encode(tokenizer, question), Unscored: 1))];
        var states = await new LocalHarness(cache).RunAsync(spec, texts, new LastStates(texts), _ => progress(1), cancellationToken);
        return [.. states.Select(state => new ReaderState(spec.Id.Value, state))];
    }

    /// <param name="longest">Tokens of the longest question.</param>
    internal static void CheckReader(LlamaExpert reader, int longest)
    {
        if (reader.Card.EmbeddingsOnly || reader.Card.Ranks)
            throw EvaluationException.Usage($"'{reader.Expert}' only embeds or ranks texts: it cannot be the reader.");
        if (longest > reader.Card.ContextLength)
            throw EvaluationException.Usage(
                $"A question has {longest} tokens, and the context of '{reader.Expert}' holds {reader.Card.ContextLength}.");
    }

    private sealed class LastStates(EvalText[] texts) : IMeasure<float[]>
    {
        private readonly int _longest = texts.Max(text => text.Tokens.Length);

        public string Suffix => ".states";

        public int AtOnce => 1;

        public async Task<float[]> AskAsync(LlamaExpert expert, int number, CancellationToken cancellationToken)
        {
            CheckReader(expert, _longest);
            return await expert.LastStateAsync(texts[number].Tokens, cancellationToken);
        }

        public byte[] Write(float[][] results) => LocalHarness.BytesOf(results);

        public float[][]? Read(byte[] file) => file.Length == 0 || file.Length % (texts.Length * sizeof(float)) != 0 ? null
            : [.. MemoryMarshal.Cast<byte, float>(file).ToArray().Chunk(file.Length / sizeof(float) / texts.Length)];
    }
}
