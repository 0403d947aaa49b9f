using System.Text.Json;
using Mesh.Bench.Running;
using Mesh.Inference.Sparse;
using Mesh.Inference.Tokenizer;

namespace Mesh.Bench.Bytes;

/// <summary>How much an expert says of a token, and what leaving the improbable to the tail costs in quality.</summary>
internal static class BytesBench
{
    public const string Help = """
        The size of an expert's reply for one token, with and without the floor of 0.04 % under which tokens are left out. It uses the six bundled models on the texts
        of models/eval, and 1,000 synthetic rows of 128,256 logits: p(rank) ~ (1 + rank)^-a, with a from 1 to 3 and half a nat of noise.
        Then the perplexity of the uniform mix on the same texts: exact, and quantised with and without the floor.
        texts: 1 to 30 of each domain, default 6; the first 256 tokens of each. Targets: at most 300 bytes on average, and always under 1,100.
        """;

    private const int MostTokens = 256, SyntheticRows = 1000, SyntheticVocabulary = 128_256;
    private static readonly string[] Domains = ["scripture", "lexicon", "unix", "code", "arithmetic"];

    public static Task<int> RunAsync(string[] arguments)
    {
        var texts = arguments.Number(0, "texts", 1, 30, 6);
        Console.WriteLine("| answers | floor | bytes, mean | p99 | max | entries, mean | tail mass, mean |");
        Console.WriteLine("| --- | --- | --- | --- | --- | --- | --- |");
        var perplexities = Bundled(Path.Combine(Models.Bundled, "eval"), texts);
        Synthetic();
        Console.Write(perplexities);
        Target.Print();
        return Task.FromResult(0);
    }

    /// <returns>The table of perplexities, which follows that of the sizes.</returns>
    private static string Bundled(string folder, int texts)
    {
        var files = Directory.GetFiles(Models.Bundled, "*.gguf").Order(StringComparer.Ordinal).ToArray();
        using var tokenizer = ModelTokenizer.Load(files[0]);
        var experts = files.Select(f => new ExpertRows(f, MostTokens)).ToArray();
        var (with, without) = (new AnswerSize(TopTokens.Floor), new AnswerSize(0));
        var quality = new MixQuality(experts[0].Vocabulary, experts.Length);
        foreach (var domain in Domains)
        {
            var lines = File.ReadLines(Path.Combine(folder, $"{domain}.jsonl")).Take(texts).ToArray();
            for (var n = 0; n < lines.Length; n++)
            {
                Progress.Say($"{domain}: text {n + 1} of {lines.Length}");
                using var line = JsonDocument.Parse(lines[n]);
                var tokens = tokenizer.Encode(line.RootElement.GetProperty("text").GetString()!, addSpecial: true, parseSpecial: true);
                tokens = tokens[..Math.Min(tokens.Length, MostTokens)];
                quality.Begin(domain, tokens);
                for (var e = 0; e < experts.Length; e++)
                {
                    experts[e].Decode(tokens);
                    for (var i = 0; i < tokens.Length - 1; i++)
                    {
                        var row = experts[e].Row(i);
                        var logSumExp = RowReduction.LogSumExp(row, out var max);
                        quality.Add(e, i, row[tokens[i + 1]] - logSumExp, with.Send(row, max, logSumExp), without.Send(row, max, logSumExp));
                    }
                }
                quality.End();
            }
        }
        foreach (var expert in experts)
            expert.Dispose();
        Console.WriteLine($"| bundled, 4,096 tokens, {experts.Length} experts | {TopTokens.Floor * 100:0.00} % | {with.Columns} |");
        Console.WriteLine($"| bundled | none | {without.Columns} |");
        Target.AtMost("bundled vocabulary, mean bytes", 300, with.Mean, "0");
        Target.AtMost("bundled vocabulary, maximum bytes", 1099, with.Most, "0");
        return quality.Table(Domains);
    }

    private static void Synthetic()
    {
        var random = new Random(1);
        var row = new float[SyntheticVocabulary];
        var ids = Enumerable.Range(0, SyntheticVocabulary).ToArray();
        var (with, without) = (new AnswerSize(TopTokens.Floor), new AnswerSize(0));
        for (var n = 0; n < SyntheticRows; n++)
        {
            if (n % 250 == 0)
                Progress.Say($"synthetic: row {n} of {SyntheticRows}");
            random.Shuffle(ids);
            var exponent = 1 + 2 * random.NextDouble();
            for (var rank = 0; rank < ids.Length; rank++)
                row[ids[rank]] = (float)(-exponent * Math.Log(1 + rank) + 0.5 * random.NextNormal());
            var logSumExp = RowReduction.LogSumExp(row, out var max);
            with.Send(row, max, logSumExp);
            without.Send(row, max, logSumExp);
        }
        Console.WriteLine($"| synthetic, 128,256 tokens | {TopTokens.Floor * 100:0.00} % | {with.Columns} |");
        Console.WriteLine($"| synthetic | none | {without.Columns} |");
        Target.AtMost("128,256 tokens, mean bytes", 300, with.Mean, "0");
        Target.AtMost("128,256 tokens, maximum bytes", 1099, with.Most, "0");
    }
}
