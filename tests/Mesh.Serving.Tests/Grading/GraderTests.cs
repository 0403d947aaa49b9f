using Mesh.Serving.Grading;

namespace Mesh.Serving.Tests.Grading;

public sealed class GraderTests
{
    private const string Metal = "Which is a metal? A) iron B) wood C) wool", Product = "What is 6 times 7?", Open = "Which one?";

    [Theory]
    [InlineData(Metal, "A", "That is a hard one: C")]
    [InlineData(Metal, "A", "A hard one. Wool, I think.")]
    [InlineData(Metal, "A", "Not A.")]
    [InlineData(Metal, "A", "It is neither A nor B.")]
    [InlineData(Metal, "B", "It can't be **A** or **B**.")]
    [InlineData(Metal, "A", "A is wrong, C is right.")]
    [InlineData(Metal, "A", "A) iron is not it.")]
    [InlineData(Metal, "A", "Let me look at A first. The answer is C.")]
    [InlineData(Metal, "A", "A) iron\nB) wood\nC) wool")]
    [InlineData(Metal, "A", "A or B")]
    [InlineData(Metal, "A|iron", "C) wool, since iron rusts.")]
    [InlineData(Open, "A", "That is a hard one: C")]
    [InlineData(Open, "A", "A good question. C")]
    [InlineData(Open, "I", "I think it is Fe.")]
    [InlineData(Open, "D", "I'd say B.")]
    [InlineData(Open, "E", "A metal, e.g. iron")]
    [InlineData(Open, "C", "It is written in C++.")]
    [InlineData(Open, "CO", "It is CO₂.")]
    [InlineData(Open, "Lima", "It isn't Lima, but Cusco.")]
    [InlineData(Open, "Lima", "Lima is not the right answer.")]
    [InlineData(Open, "two", "About two hundred")]
    [InlineData(Open, "Python 3.9", "Use Python 3.9.1 there.")]
    [InlineData(Product, "42", "42 + 6 = 48")]
    [InlineData(Product, "42", "First I got 42. The answer is 48.")]
    [InlineData(Product, "42", "It is not 42.")]
    public void A_wrong_reply_is_wrong_although_it_holds_the_answer(string question, string accept, string reply) =>
        Assert.False(Grade(question, accept, reply));

    [Theory]
    [InlineData(Metal, "A", "A")]
    [InlineData(Metal, "A", "**A)** iron")]
    [InlineData(Metal, "A", "A is the metal.")]
    [InlineData(Metal, "A", "Not B. The answer is (a).")]
    [InlineData(Metal, "C", "That is a hard one: C")]
    [InlineData(Metal, "C", "A is wrong, C is right.")]
    [InlineData(Open, "A", "You need vitamin A for that.")]
    [InlineData(Open, "I", "I think the symbol is I.")]
    [InlineData(Open, "Lima", "Not Cusco, but Lima.")]
    [InlineData(Open, "Canberra", "Canberra is not large, but it is the capital.")]
    [InlineData(Open, "Darwin", "It is Darwin's idea.")]
    [InlineData(Product, "42", "6 x 7 = 42.")]
    [InlineData(Product, "42", "It is not 48. The answer is 42.")]
    public void A_right_reply_is_right(string question, string accept, string reply) => Assert.True(Grade(question, accept, reply));

    [Theory]
    [InlineData("42", "3.42|42.5|0,42|.42|-42|−42|-$42|minus 42|1,042|42,000|42 000|42 million|1/42|42/100|11:42|2^42|42²|420|42 1/2", false)]
    [InlineData("42", "42|42.0|$42.00|(42)|**42**|42%", true)]
    [InlineData("1,000", "1000|1,000|1 000|1,000.00", true)]
    [InlineData("1000", "1.0001|1,000,000|21,000", false)]
    [InlineData("-5", "5|-5.5|10-5", false)]
    [InlineData("-5", "-5|−5", true)]
    [InlineData("0.5", ".5|0.50", true)]
    [InlineData("3.1", "3.14|13.1", false)]
    public void A_number_counts_only_as_a_whole_and_in_any_spelling(string accept, string numbers, bool isRight) =>
        Assert.All(numbers.Split('|'), number =>
        {
            Assert.Equal(isRight, Grade("How much is it?", accept, number));
            Assert.Equal(isRight, new Mentions($"That is {number}. And Lima.").Affirms(accept));
        });

    [Theory]
    [InlineData("1. Lima\n2. It is 3.", false)]
    [InlineData("1. Lima\n2. It is 2.", true)]
    public void The_numbers_of_a_list_answer_no_part(string reply, bool isRight) =>
        Assert.Equal(isRight, new LabelledQuestion("", "Both?", []) { Parts = [new("", "Peru?", ["Lima"]), new("", "1 + 1?", ["2"])] }.IsRight(reply));

    [Fact]
    public void Without_accepted_answers_no_reply_is_right() => Assert.False(new LabelledQuestion("", Open, []) { Parts = [] }.IsRight("A"));

    private static bool Grade(string question, string accept, string reply) => new LabelledQuestion("", question, accept.Split('|')).IsRight(reply);
}
