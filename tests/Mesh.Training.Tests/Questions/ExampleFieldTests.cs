using Mesh.Testing;
using Mesh.Training.Conversations;
using Mesh.Training.Questions;

namespace Mesh.Training.Tests.Questions;

public sealed class ExampleFieldTests
{
    private const string Garden = "Garden soil watering tips for", Boats = "Harbour mooring fees near";

    private static readonly float[][] General = States(Wordings.Questions);

    [Theory, InlineData(5, true), InlineData(10, true), InlineData(5, false), InlineData(10, false)]
    public void A_few_examples_take_their_field_and_hardly_anything_else(int count, bool isTrusted)
    {
        var (examples, others) = (States(WordStates.Questions(Garden, count)), General.Concat(States(WordStates.Questions(Boats))).ToArray());
        var field = isTrusted ? ExampleField.Trusted(examples, others) : ExampleField.Claimed(examples, others);
        Assert.InRange(ExampleField.ChanceOf(field!.DepthOf(WordStates.Of(Garden + " beans?"))), 0.99, 1);
        Assert.All(Wordings.Single.Append(Boats + " Kiel?"), other => Assert.InRange(field.DepthOf(WordStates.Of(other)), -1, 1));
    }

    [Fact]
    public void A_field_that_is_taken_can_be_shared_by_a_trusted_expert_but_not_claimed()
    {
        float[][] others = [.. General, .. States(Enumerable.Range(0, 40).Select(i => $"{Garden} plant{i}?"))];
        var examples = States(WordStates.Questions(Garden));
        Assert.InRange(ExampleField.Trusted(examples, others)!.DepthOf(WordStates.Of(Garden + " beans?")), 1, 3);
        Assert.Null(ExampleField.Claimed(examples, others));
    }

    [Fact]
    public void Questions_about_anything_are_no_claim() => Assert.Null(ExampleField.Claimed(General[..20], General[20..]));

    [Fact]
    public void Examples_that_are_like_all_other_questions_give_no_field()
    {
        float[][] same = [.. Enumerable.Repeat(General[0], 40)];
        Assert.Null(ExampleField.Claimed(same[..5], same));
    }

    private static float[][] States(IEnumerable<string> questions) => [.. questions.Select(WordStates.Of)];
}
