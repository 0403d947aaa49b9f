using Mesh.Governance.Checks;
using Mesh.Tool.Governance.Proposals;
using Spectre.Console.Testing;

namespace Mesh.Tool.Tests.Governance.Proposals;

public sealed class CheckViewTests
{
    [Fact]
    public void An_answer_that_got_worse_is_one_line_of_plain_text()
    {
        var worse = new WorseAnswer("Capital\nof Japan?", ["Tokyo"], "It is\r\nTokyo.", "[red]One\ntwo\u001b[2J");
        using var console = new TestConsole().Width(200);
        foreach (var table in CheckView.Of(CheckReport.Of([new("mesh", [new("ours.csv", 3, 3, 2, 1)], [worse])], [])))
            console.Write(table);
        Assert.All(["Capital of Japan?", "It is Tokyo.", @"[red]One two\u001b[2J"], text => Assert.Contains(text, console.Output));
    }
}
