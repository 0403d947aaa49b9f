using System.Security.Cryptography;
using Mesh.Learning.Questions;

namespace Mesh.Learning.Tests.Questions;

public sealed class QuestionReaderTests
{
    [Fact]
    public void Case_blanks_and_the_values_of_numbers_do_not_count() =>
        Assert.Equal(Read("What is 17 + 25?").Embedding, Read("what  IS 3+4000 ?\r\n").Embedding);

    [Fact]
    public void Questions_of_one_kind_are_nearer_than_those_of_two()
    {
        Assert.InRange(Cosine("What is the capital of Peru?", "What is the capital of Japan?"), 0.8, 0.9);
        Assert.InRange(Cosine("What is the capital of Peru?", "Compute 93 - 48."), -0.1, 0.1);
        Assert.InRange(Cosine("日本の首都はどこですか", "中国の首都はどこですか"), 0.7, 0.9);
    }

    [Fact]
    public void Digits_symbols_and_foreign_letters_are_counted()
    {
        var question = QuestionReader.Read("да no 12 +", hasTools: true);
        Assert.Equal((0.5f, 0.25f, 0.25f, true), (question.Foreign, question.Digits, question.Symbols, question.Tools));
    }

    [Fact]
    public void Of_a_long_text_only_the_ends_are_read()
    {
        var end = string.Concat(Enumerable.Repeat("some words ", 200));
        Assert.Equal(Read(end + "middle" + end).Embedding, Read(end + new string('x', 1_000_000) + end).Embedding);
        Assert.Equal(1, Read(end + end).Length, 1e-6);
    }

    /// <summary>Stored lessons and other members' sums hold these numbers.</summary>
    [Fact]
    public void The_embedding_is_the_same_in_every_process() =>
        Assert.Equal("7d99ea0f638d4ead", Convert.ToHexStringLower(SHA256.HashData(Read("What is 17 + 25? Größe 日本").Embedding))[..16]);

    [Theory]
    [InlineData("", 0)]
    [InlineData(" \n\t", 0)]
    [InlineData("1", 1e30)]
    [InlineData("+++ ((( ]]] \0 😀", -1e30)]
    [InlineData("Привет, как дела?", 3)]
    public void Every_feature_lies_within_one_and_the_first_is_constant(string text, double prior)
    {
        var features = new float[Features.Count];
        Features.Write(Read(text), prior, features);
        Assert.Equal(Features.Constant, features[0]);
        Assert.All(features, feature => Assert.InRange(feature, -1, 1));
    }

    private static Question Read(string text) => QuestionReader.Read(text, hasTools: false);

    private static double Cosine(string one, string other) => Read(one).Direction.ToArray().Zip(Read(other).Direction.ToArray(), (a, b) => a * b).Sum();
}
