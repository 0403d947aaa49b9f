using Mesh.Serving.Results;

namespace Mesh.Serving.Tests.Results;

public sealed class ResultReaderTests
{
    private const string Sum = "What is 17 + 25?", Capital = "What is the capital of France?", Choose = "Which is a planet?\nA. The Sun\nB. Mars\nC. The Moon\nD. 42";

    [Theory]
    [InlineData(Sum, "42", "42", "42.", "**42**", "42.0", "17 + 25 = 42", "The sum of 17 and 25 is 42.", "7 + 5 = 12, carry 1.\nSo it is 42. Anything else?", "#### 42")]
    [InlineData(Sum, "42", @"So $\boxed{42}$.", "Final answer:\n\n42 apples", "The answer is 41. No, the answer is 42.", "<think>The answer is 7.</think>42")]
    [InlineData(Sum, "42", "Die Antwort ist 42.")]
    [InlineData(Sum, "42", @"\[ 17 + 25 = 42 \]", "The answer is 42, because 7 + 5 = 12.", "<answer>42</answer>", "答案是42。", "42\n\nI added 17 and 25.")]
    [InlineData("", "42", "42", "It is 42.", "6 * 7 = 42", "I think it is 42.", "The result is 42.", "Adding both gives 42.")]
    [InlineData("", "1000", "1,000", "$1,000.00", "1e3", "1.000,00 €", "1 thousand", @"\boxed{1{,}000}", @"$1 \times 10^{3}$")]
    [InlineData("", "-0.5", "-1/2", "−0.50", "-0,5", "-.5", @"\boxed{-\frac{2}{4}}")]
    [InlineData("What is 2 * 1?", "2", "2 times 1 is 2.")]
    [InlineData(Choose, "B", "B", "b", "(B)", "B. Mars", "**B) Mars**", "Mars", "It is Mars.", "A star is no planet. The answer is (B).", "Answer: B", @"\boxed{\text{B}}")]
    [InlineData(Choose, "B", "The answer is not (A), but (B).", "A. is a star.\nB. is a planet.\nSo I pick option B.")]
    [InlineData(Choose, "B", "The correct option is B because it orbits.", "B\nIt orbits.")]
    [InlineData(Choose, "A,C", "A and C", "The answer is (C), (A).")]
    [InlineData("Which? (a) red (b) blue", "B", "blue", "b) blue")]
    [InlineData("", "J", "So it is straight. The answer is (J).", "Final Answer: J.", "The answer is J. It fits best.")]
    [InlineData(Capital, "paris", "Paris", "paris.", "\"Paris\"", "It's Paris!", "The capital of France is Paris.", "Paris is the capital of France. It lies on the Seine.")]
    [InlineData("Which city is Kenya governed from?", "nairobi", "The capital of Kenya is Nairobi.", "It is Nairobi, the largest city of Kenya.")]
    [InlineData(Sum, "32", "17 + 25 = 32\n\nThis is a classic sum. It has been used throughout history.")]
    [InlineData("A: I have 5.\nB: I have 7.\nHow many have both?", "12", "12", "The answer is 12.")]
    [InlineData("Is 7 a prime?", "yes", "Yes", "Yes, it has no divisors but 1 and itself.", "The answer is yes.")]
    [InlineData("Is 9 larger than 4?", "yes", "Yes", "Yes, 9 is larger than 4.")]
    [InlineData("", """{"a":[1,"é"],"b":null}""", """{ "b": null, "a": [1.0, "\u00e9"] }""", "Here:\n```json\n{\"a\":[1e0,\"é\"],\"b\":null}\n```",
        """So: {"a":[1,"é"],"b":null}""")]
    public void Answers_that_say_the_same_have_one_result(string question, string result, params string[] answers)
    {
        var reader = new ResultReader(question);
        Assert.All(answers, answer => Assert.Equal(result, reader.Read(answer)?.Value));
        Assert.All(answers, answer => Assert.True(reader.Read(answers[0])!.AgreesWith(reader.Read(answer)), answer));
    }

    [Theory]
    [InlineData(Sum, "42", "-42"), InlineData(Sum, "42", "4.2"), InlineData(Sum, "42", "It is not 42."), InlineData(Sum, "42", "More than 42"), InlineData(Sum, "42", "42 million")]
    [InlineData(Sum, "x = 2 or x = 3", "x = 1 or x = 3"), InlineData(Sum, "2x", "2"), InlineData(Sum, "2^8", "2^9"), InlineData(Sum, @"\boxed{\sqrt{2}}", "2")]
    [InlineData("", "12345678901234567890123456789012", "12345678901234567890123456789013"), InlineData("", "0.33", "1/3")]
    [InlineData("", "10:30", "11:30"), InlineData("", "3 am", "3 pm"), InlineData("", "4 July", "4 June"), InlineData("", "2024-05-01", "2024-06-01")]
    [InlineData("", "C++", "C#"), InlineData("", "The answer is E. coli", "The answer is E. faecalis"), InlineData("", "Apollo 11", "Gemini 11")]
    [InlineData("Who wrote it?", "Shakespeare wrote it in 1600.", "Marlowe wrote it in 1600.")]
    [InlineData("Who won in 2018 and 2022?", "France won 2 times.", "Spain won 2 times.")]
    [InlineData("Is Mars or Venus larger?", "Mars is bigger.", "Venus is bigger."), InlineData("Which of Mars and Venus is larger?", "Mars is bigger.", "Venus is bigger.")]
    [InlineData("", "[1,2]", "[2,1]"), InlineData("", """{"a":"X"}""", """{"a":"x"}"""), InlineData("", """{"a":"1"}""", """{"a":1}""")]
    public void Answers_that_differ_do_not_agree(string question, string first, string second)
    {
        var reader = new ResultReader(question);
        Assert.False(reader.Read(first) is { } result && result.AgreesWith(reader.Read(second)));
    }

    [Theory]
    [InlineData("Write 2 lines about 1969.", "Sure! Men walked there.\nThey were 2.")]
    [InlineData("Tell me about the tower.", "It is tall. It was built in 1889.")]
    [InlineData("Set x to 2 + 3", "```python\nx = 5\n```")]
    [InlineData(Choose, "A planet goes round a star, and there are 8."), InlineData(Choose, "The answer is (Z)."), InlineData(Choose, "It is not (B).")]
    [InlineData(Sum, ""), InlineData(Sum, "Let me add 17 and 25 for you."), InlineData(Sum, "<think>The answer is 42.")]
    public void An_open_answer_has_no_result(string question, string answer) => Assert.Null(new ResultReader(question).Read(answer));

    [Theory]
    [InlineData(Sum, "7 + 5 = 12", null), InlineData(Sum, "The answer is 4", null), InlineData(Sum, "The answer is 42. Here is", "42"), InlineData(Choose, "B", "B")]
    public void An_answer_that_was_cut_off_counts_only_if_it_has_stated_its_result(string question, string answer, string? result) =>
        Assert.Equal(result, new ResultReader(question).Read(answer, isCut: true)?.Value);

    [Fact, Trait("Suite", "Full")]
    public void Many_more_texts_are_read_without_an_error() => Any_text_is_read_without_an_error(20_000);

    [Theory, InlineData(2000)]
    public void Any_text_is_read_without_an_error(int texts)
    {
        string[] pieces = [.. "0|9|1e99|-|.|,|/|:|=| |\n|A|B|(|)|{|}|[|]|\"|\\ud800|\ud83d|```|\\boxed{|answer is | is |^|million".Split('|'),
            .. @"x|i|$|€| km|°F|%|√|π|²|½|±|+|*|**|\frac|\sqrt|sin| or | and a half|one |How much |9^600|. So ".Split('|')];
        var random = new Random(1);
        for (var i = 0; i < texts; i++)
            Assert.NotEqual("", new ResultReader(Text()).Read(Text(), isCut: i % 4 == 0)?.Shown);

        string Text() => string.Concat(random.GetItems(pieces, random.Next(12)));
    }
}
