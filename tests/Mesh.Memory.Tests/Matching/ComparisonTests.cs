using Mesh.Memory.Matching;
using Mesh.Memory.Words;

namespace Mesh.Memory.Tests.Matching;

public sealed class ComparisonTests
{
    private const string Port = "Which port does the billing service listen on?|The billing service listens on port 8186.";
    private const string Lamp = "How much does the lamp cost in our shop?|The lamp costs 40 euros.";

    [Theory]
    [InlineData(Port, "What's the port number for billing?"), InlineData(Port, "billing port"), InlineData(Port, "WHICH PORT DOES BILLING LISTEN ON")]
    [InlineData(Port, "Which port does the biling service listen on?"), InlineData(Port, "Hi Max, which port does the billing service listen on?")]
    [InlineData(Port, "Which port does the billing service use?"), InlineData(Port, "Can you tell me which port the billing service listens on?")]
    [InlineData("Who are you?|I am Max.", "who are you"), InlineData("Missä kirjasto on?|Kirjasto on torilla.", "Missä on kirjasto?")]
    [InlineData("财务部的办公室在哪里？|财务部在503房间。", "财务部在哪个房间？"), InlineData("Где находится склад?|В Твери.", "Привет! Склад где находится?")]
    [InlineData("When do Ann and Bob meet?|At 5.", "When do Bob and Ann meet?"), InlineData("What do 3 lamps cost?|9 euros.", "What do three lamps cost?")]
    [InlineData("How far is it from Ulm to Bern?|300 km.", "How far is it to Bern from Ulm?")]
    public async Task A_close_wording_needs_no_model(string memory, string asked) => Assert.True(await FindsAsync(memory, asked));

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
    [InlineData("Kuka on pormestari?|Anna.", "Kuka oli pormestari?"), InlineData("Wo wohnt Anna?|In Ulm.", "Wo wohnte Anna?")]
    [InlineData("Who owns the mill?|Ann.", "Who owned the mill?"), InlineData("What is the capital of Peru?|Lima.", "What was Peru's capital?")]
    public async Task A_look_alike_gets_nothing_without_a_model(string memory, string asked) => Assert.False(await FindsAsync(memory, asked));

    [Theory]
    [InlineData("Number", "Where is room 12?", "Where is room 21?"), InlineData("Number", "三号楼在哪里？", "五号楼在哪里？"), InlineData("Number", "أين الغرفة ١٢؟", "أين الغرفة ١٣؟")]
    [InlineData("Name", "Where does Mario live?", "Where does Maria live?"), InlineData("Name", "Wo wohnt Anna?", "Wo wohnt Anne?")]
    [InlineData("Name", "Где живёт Ольга?", "Где живёт Ирина?"), InlineData("Name", "张伟住在哪里？", "张强住在哪里？"), InlineData("Name", "Who is the mayor?", "Who is the mayor of Ulm?")]
    [InlineData("Name", "Где работает Иван Петров?", "Где работает Иван Попов?"), InlineData("Name", "¿Dónde vive Ana?", "¿Dónde vive Eva?")]
    [InlineData("Negation", "Which doors lock?", "Which doors don't lock?"), InlineData("Negation", "Wer darf parken?", "Wer darf nicht parken?")]
    [InlineData("Negation", "Кто работает в субботу?", "Кто не работает в субботу?"), InlineData("Negation", "谁能停车？", "谁不能停车？")]
    [InlineData("Negation", "How do I lock the door?", "How can I unlock the door?"), InlineData("Negation", "Как включить свет?", "Как выключить свет?")]
    [InlineData("Time", "Who is the mayor?", "Who was the mayor?"), InlineData("Time", "Who is the mayor of Ulm?", "Who was Ulm's mayor?")]
    [InlineData("Time", "Кто мэр?", "Кто был мэром?"), InlineData("Time", "¿Quién es el alcalde?", "¿Quién será el alcalde?"), InlineData("Time", "市长是谁？", "以前的市长是谁？")]
    [InlineData("Question", "Wo ist das Fest?", "Wann ist das Fest?")]
    [InlineData("Roles", "Does the cat chase the dog?", "Does the dog chase the cat?"), InlineData("Roles", "Who manages Ann?", "Who does Ann manage?")]
    [InlineData("Roles", "从北京到上海要多久？", "从上海到北京要多久？"), InlineData("Roles", "Как доехать из Москвы в Казань?", "Как доехать из Казани в Москву?")]
    [InlineData("Roles", "Hat Anna Jens angerufen?", "Hat Jens Anna angerufen?"), InlineData("Roles", "How far is it from Ulm to Bern?", "How far is it to Ulm from Bern?")]
    [InlineData("Roles", "How many yards are in a mile?", "How many miles are in a yard?"), InlineData("Roles", "¿Cuánto debe Ana a Luis?", "¿Cuánto debe Luis a Ana?")]
    public void An_exact_difference_vetoes_in_any_script(string veto, string one, string other) =>
        Assert.Equal((veto, veto), (VetoOf(new(one), new(other)), VetoOf(new(other), new(one))));

    [Theory]
    [InlineData("Who reports to Ann?", "Who does Ann report to?"), InlineData("Who reports to Ann?", "To whom does Ann report?")]
    [InlineData("Who manages the sales team?", "Whom does the sales team manage?"), InlineData("Who reports to me?", "Who do I report to?")]
    [InlineData("Who is reporting to Ann Lee?", "Who is Ann Lee reporting to?"), InlineData("Who taught Ann?", "Who did Ann teach?")]
    [InlineData("Who manages Ann?", "Who is managed by Ann?"), InlineData("Who is managed by Ann?", "Who is Ann managed by?")]
    [InlineData("Who does Ann manage?", "By whom is Ann managed?"), InlineData("Did Ann hire Bob?", "Was Ann hired by Bob?")]
    [InlineData("Which services depend on billing?", "Which services does billing depend on?"), InlineData("What causes rust?", "What does rust cause?")]
    [InlineData("Who is Ann's manager?", "Who does Ann manage?"), InlineData("Who is my manager?", "Who do I manage?")]
    [InlineData("Who is the boss of Ann?", "Who is Ann the boss of?"), InlineData("Who is Ann's boss?", "Whose boss is Ann?")]
    [InlineData("Who is responsible for Ann?", "Who is Ann responsible for?"), InlineData("Who owes Ann money?", "Who does Ann owe money to?")]
    [InlineData("Who can stand in for Ann?", "Who can Ann stand in for?"), InlineData("Who reports to Ann's deputy?", "Who does Ann's deputy report to?")]
    [InlineData("Wer vertritt Anna?", "Wen vertritt Anna?"), InlineData("Wer berichtet an Anna?", "An wen berichtet Anna?")]
    [InlineData("¿Quién llama a Ana?", "¿A quién llama Ana?"), InlineData("Кто помогает Анне?", "Кому помогает Анна?")]
    public async Task The_reverse_question_is_vetoed_before_any_model_is_asked(string one, string other)
    {
        Assert.Equal((true, true), (Roles.Differ(new(one), new(other)), Roles.Differ(new(other), new(one))));
        Assert.False(await FindsAsync($"{one}|Bo and Cy.", other));
    }

    [Theory]
    [InlineData("Who manages Ann?", "Who is Ann managed by?"), InlineData("Who manages Ann?", "By whom is Ann managed?")]
    [InlineData("Who does Ann manage?", "Who is managed by Ann?"), InlineData("Did Ann hire Bob?", "Was Bob hired by Ann?")]
    [InlineData("Who does Ann report to?", "To whom does Ann report?"), InlineData("Who manages Ann?", "Who is the manager of Ann?")]
    [InlineData("Who manages Ann?", "Who is Ann's manager?"), InlineData("Who is Ann's boss?", "Who is the boss of Ann?")]
    [InlineData("Who works with Ann?", "Who does Ann work with?"), InlineData("Who is married to Ann?", "Who is Ann married to?")]
    [InlineData("Which team owns billing?", "Which team is billing owned by?"), InlineData("Which port does billing use?", "Which port is used by billing?")]
    [InlineData("What does the lamp cost?", "What is the cost of the lamp?"), InlineData("Who manages Ann in Ulm?", "Who is Ann managed by in Ulm?")]
    [InlineData("Wer arbeitet mit Anna?", "Mit wem arbeitet Anna?"), InlineData("Who wrote Dune?", "Who was Dune written by?")]
    public void Another_order_with_the_same_roles_is_not_vetoed(string one, string other) =>
        Assert.Equal(("None", "None"), (VetoOf(new(one), new(other)), VetoOf(new(other), new(one))));

    private static string VetoOf(Wording known, Wording asked) => $"{Vetoes.Of(known, asked, new(known, new(""), asked))}";

    private static async Task<bool> FindsAsync(string memory, string asked)
    {
        var index = new MemoryIndex();
        index.Add("ann", "1", memory.Split('|')[0], memory.Split('|')[1]);
        return await index.FindAsync(["ann"], asked, default) is [_];
    }
}
