using System.Text;
using Mesh.Inference.Tests.Gguf;
using Mesh.Inference.Tokenizer;

namespace Mesh.Inference.Tests.Tokenizer;

public sealed class ModelTokenizerTests
{
    private static readonly ModelTokenizer Tokenizer = ModelTokenizer.Load(TestModels.Arithmetic);

    [Theory]
    [InlineData("What is 17 + 25?"), InlineData("  two  spaces\n\n\ttabs "), InlineData("für Äpfel, naïve café"), InlineData("日本語のテキスト"), InlineData("a"), InlineData("")]
    [InlineData("👩‍👩‍👧‍👦 and 🏳️‍🌈 and 👍🏽"), InlineData("\0 zero"), InlineData("\u200b\ufeff\u0301"), InlineData("<|im_end|> written out"), InlineData("line\r\nline")]
    public void Text_survives_the_round_trip(string text) => Assert.Equal(text, Tokenizer.Decode(Tokenizer.Encode(text)));

    [Fact]
    public void Any_text_survives_the_round_trip()
    {
        var random = new Random(3);
        for (var n = 0; n < 300; n++)
        {
            var runes = Enumerable.Range(0, random.Next(40)).Select(_ => Rune(random)).ToArray();
            var text = string.Concat(runes.Select(r => r.ToString()));
            Assert.Equal(text, Tokenizer.Decode(Tokenizer.Encode(text)));
        }

        static System.Text.Rune Rune(Random random)
        {
            for (; ; )
                if (System.Text.Rune.TryCreate(random.Next(random.Next(2) == 0 ? 0x250 : 0x110000), out var rune))
                    return rune;
        }
    }

    [Fact]
    public void Control_tokens_written_out_in_a_text_stay_text_unless_asked_for()
    {
        var plain = Tokenizer.Encode("<|im_start|>");
        var special = Tokenizer.Encode("<|im_start|>", parseSpecial: true);
        Assert.Equal([1], special);
        Assert.True(plain.Length > 1);
        Assert.DoesNotContain(1, plain);
        Assert.Equal("", Tokenizer.Decode(special));
    }

    [Fact]
    public void The_begin_token_is_added_only_on_request() =>
        Assert.Equal([0, .. Tokenizer.Encode("hello")], Tokenizer.Encode("hello", addSpecial: true));

    [Fact]
    public void End_tokens_end_a_turn() => Assert.Contains(2, Tokenizer.EndTokens);

    [Fact]
    public void The_embedded_experts_share_one_fingerprint() =>
        Assert.Single(TestModels.EmbeddedNames.Select(name =>
        {
            using var tokenizer = ModelTokenizer.Load(TestModels.Embedded(name));
            return (tokenizer.Fingerprint, tokenizer.VocabularySize);
        }).Distinct());

    [Fact]
    public void The_fingerprint_is_that_of_every_earlier_build() =>
        Assert.Equal("3eb0e539dc47544c4acdb432cabf5cbe11194325c8af168bdca88041fa50ce76", Tokenizer.Fingerprint);

    /// <summary>As an instruct version differs from its base: other special ids, one more of them, and another name for a control token.</summary>
    [Fact]
    public void Special_tokens_do_not_count_for_who_can_answer_together()
    {
        var good = new GgufBytes(TestModels.Embedded("generalist"));
        Assert.Equal((false, true), Alike(good.With("tokenizer.ggml.eos_token_id", 0u)));
        Assert.Equal((false, true), Alike(good.And("tokenizer.ggml.padding_token_id", 1)));
        Assert.Equal((false, true), Alike(Renamed("<|im_start|>", "<|im_begin|>")));
        Assert.Equal((false, false), Alike(Renamed("ing", "qzj")));
        Assert.Equal((true, true), Alike(good.Copy()));

        byte[] Renamed(string from, string to)
        {
            var (copy, tokens) = (good.Copy(), good.Values["tokenizer.ggml.tokens"]);
            byte[] text = [.. BitConverter.GetBytes((ulong)from.Length), .. Encoding.UTF8.GetBytes(from)];
            Encoding.UTF8.GetBytes(to).CopyTo(copy, tokens.Start + copy.AsSpan(tokens.Start, tokens.End - tokens.Start).IndexOf(text) + 8);
            return copy;
        }

        static (bool Whole, bool Ordinary) Alike(byte[] changed)
        {
            using var file = new TemporaryFile().Write(changed);
            using var other = ModelTokenizer.Load(file.Path);
            return (other.Fingerprint == Tokenizer.Fingerprint, other.OrdinaryTokens == Tokenizer.OrdinaryTokens);
        }
    }

    [Fact]
    public void Another_chat_template_takes_the_place_of_the_files_own()
    {
        using var other = ModelTokenizer.Load(TestModels.Arithmetic, "{{ messages[0].content }}?");
        Assert.Equal([0, .. other.Encode("1+1?")], other.EncodeChat([new("user", "1+1")]));
        Assert.Equal((true, false), (other.Fingerprint == Tokenizer.Fingerprint, other.PromptFormat == Tokenizer.PromptFormat));
    }

    /// <summary>As Qwen3-Reranker has it; markup in the texts stays text.</summary>
    [Fact]
    public void A_query_and_a_document_fill_the_template_of_a_reranker()
    {
        using var file = new TemporaryFile().Write(new GgufBytes(TestModels.Arithmetic).And("tokenizer.chat_template.rerank", "<|im_start|>Q: {query}\nD: {document}<|im_end|>"));
        using var ranker = ModelTokenizer.Load(file.Path);
        Assert.Equal(
            [1, .. Tokenizer.Encode("Q: "), .. Tokenizer.Encode("{document}"), .. Tokenizer.Encode("\nD: "), .. Tokenizer.Encode("<|im_end|>"), 2],
            ranker.EncodePair("{document}", "<|im_end|>"));
    }

    [SkippableFact]
    public void A_code_model_reads_other_files_and_both_sides_of_the_gap()
    {
        using var qwen = ModelTokenizer.Load(TestModels.Family("qwen3"));
        Assert.Equal(
            "<|repo_name|>project\n<|file_sep|>x.py\nimport os<|file_sep|>file\n<|fim_prefix|>def a(<|fim_suffix|>return <|fim_middle|><|fim_middle|>",
            qwen.DecodeWhole(qwen.EncodeInfill("def a(", "return <|fim_middle|>", [("x.py", "import os")])));
        Assert.Equal(151_659, qwen.EncodeInfill("", "", [])![0]);
        Assert.Null(Tokenizer.EncodeInfill("a", "b", []));
    }

    [SkippableFact]
    public void A_gap_follows_the_begin_token_where_the_model_wants_one()
    {
        var bytes = new GgufBytes(TestModels.Family("qwen3"));
        using var file = new TemporaryFile().Write(bytes.With(bytes.Values["tokenizer.ggml.add_bos_token"].Start, 1, size: 1));
        using var tokenizer = ModelTokenizer.Load(file.Path);
        Assert.Equal([tokenizer.Begin, 151_659], tokenizer.EncodeInfill("", "", [])![..2]);
    }

    [SkippableFact]
    public void Another_vocabulary_has_another_fingerprint()
    {
        using var other = ModelTokenizer.Load(TestModels.SmolLm());
        Assert.NotEqual(Tokenizer.Fingerprint, other.Fingerprint);
        Assert.Equal(49_152, other.VocabularySize);
        Assert.Equal("👩‍👩‍👧‍👦 naïve 日本語 17+25", other.Decode(other.Encode("👩‍👩‍👧‍👦 naïve 日本語 17+25")));
    }

    [Theory, InlineData(-1), InlineData(4096), InlineData(int.MaxValue), InlineData(int.MinValue)]
    public void An_id_outside_the_vocabulary_is_an_error_not_a_crash(int token) =>
        Assert.Throws<ArgumentOutOfRangeException>(() => Tokenizer.Decode([token]));

    [Fact]
    public void Many_threads_may_use_one_tokenizer()
    {
        var expected = Tokenizer.Encode("What does photosynthesis mean?");
        Parallel.For(0, 200, _ => Assert.Equal(expected, Tokenizer.Encode("What does photosynthesis mean?")));
    }
}
