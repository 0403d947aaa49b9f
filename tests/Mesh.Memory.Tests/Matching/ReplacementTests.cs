namespace Mesh.Memory.Tests.Matching;

public sealed class ReplacementTests
{
    [Theory]
    [InlineData("Who are you?|Max.", "who are you|Sam.")]
    [InlineData("What is the capital of Peru?|Cusco.", "What's the capital of Peru|Lima.")]
    [InlineData("What is the capital of Peru?|The capital is Cusco.", "What's Peru's capital?|The capital is Lima.")]
    public void The_same_question_replaces(string one, string other) => Assert.True(Replaces(one, other) && Replaces(other, one));

    [Theory]
    [InlineData("What does the lamp cost?|The lamp costs 4 euros.", "What does the lamp cost at weekends?|The lamp costs 5 euros.")]
    [InlineData("What does the lamp cost in our shop?|The lamp costs 4 euros.", "What's the price of the lamp in our outlet?|The lamp costs 5 euros.")]
    [InlineData("Who is the mayor?|Ann.", "Who was the mayor?|Bob."), InlineData("Who manages Ann?|Bob.", "Who does Ann manage?|Cy.")]
    [InlineData("Where is the printer?|Upstairs.", "Where is the print?|Here."), InlineData("What do guests get?|Tea.", "What do guests need?|A badge.")]
    [InlineData("What is -5 + 2?|-3", "What is 5 + 2?|7"), InlineData("What is 5!?|120", "What is 5?|A number.")]
    [InlineData("What does ls -r do?|One.", "What does ls -R do?|Two.")]
    [InlineData("Translate hello into French.|Bonjour.", "Translate thanks into French.|Merci."), InlineData("What is size S?|Small.", "What is size?|A measure.")]
    [InlineData("Where is the party?|Here.", "When is the party?|Now."), InlineData("What is [] in Python?|A list.", "What is {} in Python?|A dict.")]
    public void Another_question_never_does(string one, string other) => Assert.False(Replaces(one, other) || Replaces(other, one));

    private static bool Replaces(string old, string next)
    {
        var index = new MemoryIndex();
        index.Add("ann", "1", old.Split('|')[0], old.Split('|')[1]);
        return index.Replaces("ann", next.Split('|')[0], next.Split('|')[1]) is ["1"];
    }
}
