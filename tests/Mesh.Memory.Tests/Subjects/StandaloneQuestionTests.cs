using Mesh.Memory.Subjects;

namespace Mesh.Memory.Tests.Subjects;

public sealed class StandaloneQuestionTests
{
    [Theory]
    [InlineData("Who drives the blue van?|Sam.|Where is it parked?", "Where is the blue van parked?")]
    [InlineData("Describe Grafana.|Yes.|Thanks!|Yes.|Who wrote it?|Ann.|When does it restart?", "When does Grafana restart?")]
    [InlineData("Describe Grafana.|Yes.|Now the blue van.|Yes.|Who owns it?", "Who owns the blue van?")]
    [InlineData("Describe the blue van.|Yes.|Where is this van parked?", "Where is the blue van parked?")]
    [InlineData("Describe the blue van.|Yes.|Who is the owner?", "Who is the owner ‹the blue van›?")]
    [InlineData("Where is the blue van parked?|Outside.|And the red van?", "Where is the red van parked?")]
    [InlineData("Where does the night bus stop?|It stops here.|Who drives it?", "Who drives the night bus?")]
    [InlineData("How large is Oslo?|Very.|What about Bergen?", "How large is Bergen?")]
    [InlineData("When does the pool open?|At 8.|And in winter?", "And in winter ‹When does the pool open›?")]
    [InlineData("Which editor do we use?|We use Helix.|Who wrote it?", "Who wrote editor, Helix?")]
    [InlineData("Who wrote Dune?|Frank Herbert did.|When was he born?", "When was Frank Herbert born?")]
    [InlineData("Ann: Describe Grafana.|Yes.|Ben: Who runs it?", "Who runs Grafana?")]
    [InlineData("Grafana: Who runs it?", "Who runs Grafana?")]
    [InlineData("Describe Grafana.|Yes.|How long does it take to renew a parking permit?", "How long does it take to renew a parking permit?")]
    [InlineData("Describe Grafana.|Yes.|My bike is broken. Who repairs it?", "My bike is broken. Who repairs it?")]
    [InlineData("Describe Grafana.|Yes.|Where does Ann keep her keys?", "Where does Ann keep her keys?")]
    [InlineData("Describe Grafana.|Yes.|Where does the night guard keep his keys?", "Where does the night guard keep his keys?")]
    public void A_question_takes_a_subject_only_if_it_lacks_one(string talk, string expected)
    {
        var turns = talk.Split('|');
        Assert.Equal(expected, new StandaloneQuestion(turns[^1], turns[..^1].Select((text, i) => (i % 2 == 0, text))).Text);
    }
}
