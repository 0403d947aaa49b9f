using Mesh.Ensemble.Gating;
using Mesh.Training.Conversations;

namespace Mesh.Training.Tests.Conversations;

public sealed class MessageMakerTests
{
    [Theory, InlineData(), InlineData("?", "x", "  ", "Où est 東京 {1} [a]?", "1, 2. 3")]
    public void Any_questions_give_messages_with_a_role_for_each_character(params string[] questions)
    {
        var messages = new MessageMaker(questions).Make(2000);
        Assert.All(messages, message => Assert.Equal(message.Text.Length, message.Roles.Count));
        Assert.Equal([0, 1, 2], messages.Select(message => message.Roles.Count(role => role == WordRole.First)).Distinct().Order());
        Assert.Equal(Enum.GetValues<MessageKind>(), messages.Select(message => message.Kind).OfType<MessageKind>().Distinct().Order());
    }

    [Fact]
    public void More_messages_begin_with_the_fewer()
    {
        var (few, many) = (new MessageMaker(["Why?"]).Make(100), new MessageMaker(["Why?"]).Make(900));
        Assert.Equal(few.Select(message => message.Text), many.Take(few.Count).Select(message => message.Text));
    }
}
