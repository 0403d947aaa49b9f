using Mesh.Memory.Subjects;

namespace Mesh.Memory.Tests.Subjects;

public sealed class EnvelopeTests
{
    private const string Question = "Who keeps the keys of the blue van?";

    [Theory]
    [InlineData("[Fri 2031-05-02 17:40 GMT+2] §"), InlineData("2031-05-02T17:40:03.120Z §"), InlineData("(5:40 PM) §"), InlineData("[2031-05-02] §")]
    [InlineData("[02.05.31, 17:40:03] Ann Lee: §"), InlineData("5/2/31, 5:40 PM - Ann: §"), InlineData("17:40 <ann> §"), InlineData("Ann (17:40): §")]
    [InlineData("[Telegram Ann (@ann) id:12 +3m 2031-05-02 17:40 UTC] §\n[message_id: 77]"), InlineData("【2031年5月2日 17:40】§")]
    [InlineData("Ann: §"), InlineData("[Ann]: §"), InlineData("**Ann:** §"), InlineData("<@U01AB> §"), InlineData("ann_7: §")]
    [InlineData("From: Ann <ann@example.org>\r\nDate: Friday, May 2, 2031 5:40 PM\r\n\r\n§\n\nSent from my phone")]
    [InlineData("Sender (untrusted metadata):\n```json\n{\"name\": \"Ann\"}\n```\n\n[17:40] §"), InlineData("{\"sender\": \"ann\", \"n\": 1}\n§")]
    [InlineData("<system-reminder>Is it done?</system-reminder>§<system-reminder>\nBe brief.\n</system-reminder>")]
    [InlineData("<task>\n§\n</task>\n<environment_details>\n3 tabs\n</environment_details>"), InlineData("<message from=\"ann\">§</message>")]
    [InlineData("§\n\nCurrent time: Friday, 17:40"), InlineData("§ [2031-05-02 17:40]"), InlineData("§ (sent 17:40)"), InlineData("---\nroom: 4\n---\n§")]
    [InlineData("Current date: 2031-05-02. §"), InlineData("Today is Friday, May 2, 2031.\n§")]
    public void What_a_client_adds_is_not_stored(string form) => Assert.Equal(Question, new StandaloneQuestion(form.Replace("§", Question), []).ToStore("Sam."));

    [Theory]
    [InlineData("Who drives on 2031-05-02 17:40?"), InlineData("2031-05-02: who drives?"), InlineData("2031-05-02 17:40 is whose shift?")]
    [InlineData("Who drives? (2031-05-02)"), InlineData("Who drives the late bus (17:40)"), InlineData("What is items[1:20]"), InlineData("[John 3:16] Who speaks?")]
    [InlineData("Convert to UTC:\n2031-05-02 17:40"), InlineData("<code>x = 1</code> What is x?"), InlineData("{\"a\": 1}\nIs this valid?")]
    [InlineData("<div> or <span>?"), InlineData("Departure: 2031-05-02 17:40\nWho drives?"), InlineData("From: Oslo\nHow far is Bergen?")]
    [InlineData("<context>The van is blue.</context>\nWhich colour is the van?")]
    public void What_belongs_to_the_question_stays(string message) => Assert.Equal(message, Envelope.Remove(message));

    [Fact]
    public void Any_mix_of_markup_and_words_can_be_read()
    {
        string[] pieces = ["<", ">", "</", "task", "<meta>", "</meta>", "[", "]", " ‹", "›", "it", "And ", "the ", "this", "of", " ", " ", "\n", "?", ". ", ": ", "Ann", "van", "它", "车", "9:15", "\ud83d", "İ"];
        var random = new Random(1);
        for (var i = 0; i < 500; i++)
        {
            var question = new StandaloneQuestion(Next(), [(true, Next()), (true, Next()), (false, Next())]);
            Assert.All(question.Queries(() => [Next()]), query => query.Accepts(question.ToStore(Next(), Next())));
        }

        string Next() => string.Concat(random.GetItems(pieces, random.Next(12)));
    }
}
