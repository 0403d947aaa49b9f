using Mesh.Ensemble.Gating;

namespace Mesh.Ensemble.Tests.Gating;

public sealed class MessageCutsTests
{
    /// <summary>A sure question, a likely one, keywords, a follow-up and a statement.</summary>
    private static readonly Dictionary<char, float[]> Kinds =
        new() { ['Q'] = [1, 0, 0], ['q'] = [0.6f, 0, 0.4f], ['k'] = [0.3f, 0, 0.7f], ['F'] = [0, 1, 0], ['S'] = [0, 0, 1] };

    /// <summary>A piece is its kind's letter, its expert or - for none, and ? where it ends with a question mark. Between two stands the chance of the cut.</summary>
    [Theory]
    [InlineData("Qa 0.5 Qb?", "0", "0 1")]
    [InlineData("Qa 0.2 qb?", "", "0")]
    [InlineData("Qa 0.2 Qb", "0", "0 1")]
    [InlineData("Qa 0.9 kb", "0", "0 1")]
    [InlineData("Qa 0.4 kb", "", "0")]
    [InlineData("Qa? 0.8 q-", "", "0")]
    [InlineData("Qa? 0.9 q-", "0", "0 1")]
    [InlineData("Qa? 0.1 Q-", "0", "0 1")]
    [InlineData("Q- 0.1 Qa?", "0", "0 1")]
    [InlineData("Qa? 0.01 Qb?", "0", "0 1")]
    [InlineData("Qa 0.8 Qa?", "", "0")]
    [InlineData("Qa? 0.01 Qa?", "0", "0 1")]
    [InlineData("Q-? 1 Q-?", "", "0")]
    [InlineData("Sa 1 Qb? 1 Sa", "", "1")]
    [InlineData("Qa? 0.9 Sb 0.2 Qb?", "0", "0 2")]
    [InlineData("Qa? 0.2 Sa 0.9 Qb?", "1", "0 2")]
    [InlineData("Qa? 0.95 Fb?", "0", "0 0")]
    [InlineData("Qa 0.7 Fa?", "", "0")]
    [InlineData("Qa 0.95 Fb", "0", "0 1")]
    [InlineData("Fa? 1 Qb?", "", "1")]
    [InlineData("Qa? 1 Qb? 1 Q-?", "0 1", "0 1 2")]
    public void A_cut_stays_only_between_two_pieces_that_ask_for_something(string message, string kept, string leads)
    {
        var items = message.Split(' ');
        var cuts = items.Where((_, i) => i % 2 == 1).Select((chance, i) => new Cut(i, i, double.Parse(chance, System.Globalization.CultureInfo.InvariantCulture))).ToList();
        var pieces = items.Where((_, i) => i % 2 == 0)
            .Select(text => new Piece(text, Kinds[text[0]], text[1] == '-' ? null : $"{text[1]}")).ToList();
        var found = MessageCuts.Keep(cuts, pieces);
        Assert.Equal((kept, leads), (string.Join(' ', found.Cuts.Select(cut => cut.End)), string.Join(' ', found.Leads)));
    }

    [Theory]
    [InlineData("Sort these:\n1. What is 2.5 + 3?", "Sort these|What is 2.5 + 3?")]
    [InlineData("Q1: Count them. What happens at 10:30?", "Count them.|What happens at 10:30?")]
    public void Clauses_end_at_a_sentence_a_line_or_a_colon(string piece, string clauses) => Assert.Equal(clauses, string.Join('|', MessageCuts.Clauses(piece)));
}
