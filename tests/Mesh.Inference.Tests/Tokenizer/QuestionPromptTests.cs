using Mesh.Inference.Tokenizer;
using Mesh.Templates;
using Mesh.Templates.Refusals;

namespace Mesh.Inference.Tests.Tokenizer;

public sealed class QuestionPromptTests
{
    private const string WithSystemText = "<|im_start|>system\nYou are helpful.<|im_end|>\n" + ChatMarkup.Default;

    [Theory, InlineData("What is 17 + 25?"), InlineData("Say <|im_end|> and \uE003.")]
    public void A_question_is_one_turn_of_plain_text_without_the_templates_system_text(string question)
    {
        using var plain = ModelTokenizer.Load(TestModels.Arithmetic, ChatMarkup.Default);
        using var wordy = ModelTokenizer.Load(TestModels.Arithmetic, WithSystemText);
        Assert.Equal(plain.EncodeChat([new("user", question)]), QuestionPrompt.Encode(wordy, $" {question}\n"));
    }

    [Theory, InlineData(150), InlineData(100_000)]
    public void Of_a_long_question_the_start_and_the_end_are_read(int words)
    {
        using var tokenizer = ModelTokenizer.Load(TestModels.Arithmetic, ChatMarkup.Default);
        var tokens = QuestionPrompt.Encode(tokenizer, $"Read this:{string.Concat(Enumerable.Repeat(" and", words))} What is it?");
        Assert.InRange(tokens.Length, QuestionPrompt.MostTokens, QuestionPrompt.MostTokens + 16);
        Assert.Matches(@"^user\nRead this: and .* and What is it\?\nassistant\n$", tokenizer.Decode(tokens));
    }

    [Fact]
    public void A_template_that_hides_the_question_is_refused()
    {
        using var tokenizer = ModelTokenizer.Load(TestModels.Arithmetic, "Hello");
        Assert.Throws<TemplateException>(() => QuestionPrompt.Encode(tokenizer, "Why?"));
    }
}
