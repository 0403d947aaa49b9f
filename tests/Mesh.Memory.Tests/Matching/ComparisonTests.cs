using System.Text.Json;
using Mesh.Memory.Matching;
using Mesh.Testing;

namespace Mesh.Memory.Tests.Matching;

public sealed class ComparisonTests
{
    private const string Port = "Which port does the billing service listen on?|The billing service listens on port 8186.";
    private const string Lamp = "How much does the lamp cost in our shop?|The lamp costs 40 euros.";

    [Theory]
    [InlineData(Port, "What's the port number for billing?"), InlineData(Port, "billing port"), InlineData(Port, "WHICH PORT DOES BILLING LISTEN ON")]
    [InlineData(Lamp, "What's the price of your lamp?"), InlineData(Lamp, "Could you tell me how much lamps are?")]
    [InlineData("How much does the lamp cost in our shop?|40 euros.", "What's the price of your lamp?")]
    [InlineData("Who are you?|I am Max.", "who are you"), InlineData("Missä kirjasto on?|Kirjasto on torilla.", "Missä on kirjasto?")]
    [InlineData("财务部的办公室在哪里？|财务部在503房间。", "财务部在哪个房间？")]
    [InlineData("Which gate does the shuttle leave from?|Gate 12.", "Where do I catch the shuttle?")]
    [InlineData("What is the extension of the travel desk?|It is 4410.", "Which number do I dial for the travel desk?")]
    public void A_rewording_needs_no_model(string memory, string asked) => Assert.InRange(Judge(memory, asked), Verdict.Likely, Verdict.Same);

    [Theory]
    [InlineData(Port, "Which port does the inventory service listen on?"), InlineData(Port, "What's the port number for inventory?")]
    [InlineData(Port, "Which port does the service listen on?"), InlineData(Port, "Which port does the billing service not listen on?")]
    [InlineData(Port, "What's the port for billing in staging?"), InlineData(Port, "What's the port of the billing database?"), InlineData(Port, "Who owns the billing service?")]
    [InlineData(Lamp, "What's the price of your blanket?"), InlineData(Lamp, "What's the weight of your lamp?"), InlineData(Lamp, "What's the price of the desk lamp?")]
    [InlineData(Lamp, "How much do 3 lamps cost?"), InlineData(Lamp, "How much are three lamps?"), InlineData(Lamp, "What's the price of a lamp shade?")]
    [InlineData("What is 9 - 4?|5", "What is 4 - 9?"), InlineData("Who made C#?|Hejlsberg.", "Who made C++?")]
    [InlineData("What does ls -r do?|It reverses.", "What does ls -R do?")]
    [InlineData("What does plan A cost?|5 euros.", "What does plan B cost?"), InlineData("Does Ann report to Bob?|Yes.", "Does Bob report to Ann?")]
    [InlineData("What is my name?|Sam.", "What is your name?"), InlineData("When does the gym open?|At 8.", "At what time does the gym close?")]
    [InlineData("Who wrote Dune?|Herbert.", "Who wrote Dune Messiah?"), InlineData("Who is on call today?|Ann.", "Who is on call tomorrow?")]
    [InlineData("Where is the help desk?|The help desk is in room 4.", "Where is the front desk?")]
    [InlineData("Where is the front desk?|The front desk is in room 4.", "Where is the help desk?")]
    [InlineData("Where is the people team?|In room 4.", "Where is the tooling team?"), InlineData("Where is the people team?|In room 4.", "Where is the works team?")]
    [InlineData("How much is a ticket for a day?|5 euros.", "How much is a ticket for a week?")]
    [InlineData("What is the code name of the office project?|The office project is called Falcon2.", "Where is the security team's office?")]
    public void No_model_can_make_a_look_alike_match(string memory, string asked) => Assert.Equal(Verdict.Different, Judge(memory, asked));

    [Theory, InlineData("again", 0.8, 1), InlineData("other", 0, 0), InlineData("aspect", 0, 0.05)]
    public async Task With_one_memory_the_words_decide_most_practice_questions(string field, double min, double max)
    {
        var found = new List<int>();
        foreach (var line in File.ReadLines(Path.Combine(Checkout.Root, "bench", "memory", "practice.jsonl")).Select(line => JsonElement.Parse(line)))
        {
            var (index, value) = (new MemoryIndex(), line.GetProperty(field));
            index.Add("ann", "1", $"{line.GetProperty("question")}", $"{line.GetProperty("correction")}");
            foreach (var asked in value.ValueKind == JsonValueKind.Array ? value.Deserialize<string[]>()! : [$"{value}"])
                found.Add((await index.FindAsync(["ann"], asked, default)).Count);
        }
        Assert.InRange(found.Average(), min, max);
    }

    private static Verdict Judge(string memory, string asked) => Comparison.Of(new(memory.Split('|')[0]), new(memory.Split('|')[1]), new(asked)).Verdict;
}
