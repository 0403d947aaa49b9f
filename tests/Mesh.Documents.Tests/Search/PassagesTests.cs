using Mesh.Contracts.Documents;
using Mesh.Documents.Search;

namespace Mesh.Documents.Tests.Search;

public sealed class PassagesTests
{
    private static readonly string Paragraph = string.Join(' ', Enumerable.Repeat("A sentence of some length.", 20));

    [Fact]
    public void Paragraphs_stay_whole_and_a_short_one_goes_with_the_next() => Assert.Equal(
        [$"Title\n\n{Paragraph}", Paragraph], Passages.Of(new($"Title\n\n{Paragraph}\n\n\n{Paragraph}\n", [new(0)])).Select(one => one.Text));

    [Fact]
    public void No_passage_crosses_a_page_or_a_heading_and_a_heading_alone_is_none() => Assert.Equal(
        [new Passage("## Trains\nCheap.", 1, "Travel > Trains"), new("Fast.", 2, "Travel > Trains"), new("# End", 2, "End")],
        Passages.Of(new("# Travel\n## Trains\nCheap.\fFast.\n# End",
            [new(0, 1, "Travel"), new(9, 1, "Travel > Trains"), new(26, 2, "Travel > Trains"), new(32, 2, "End")])));

    [Fact]
    public void Each_part_of_a_table_has_its_header_and_whole_rows()
    {
        string[] rows = [.. Enumerable.Range(0, 500).Select(i => $"Room {i} | {i * 7}")];
        var passages = Passages.Of(new($"Name | Size\n{string.Join('\n', rows)}\n", [new(0, IsTable: true)]));
        Assert.InRange(passages.Count, 5, 20);
        Assert.All(passages, passage => Assert.StartsWith("Name | Size\n", passage.Text));
        Assert.Equal(rows, passages.SelectMany(passage => passage.Text.Split('\n').Skip(1)));
    }

    [Fact]
    public void A_long_paragraph_is_cut_between_sentences() => Assert.All(
        Passages.Of(new(string.Join(' ', Enumerable.Repeat(Paragraph, 20)), [new(0)])), passage => Assert.Matches(@"\AA sentence.*length\.\z", passage.Text));

    [Fact]
    public void Any_text_loses_only_white_space_and_no_passage_is_too_long_or_has_half_a_character()
    {
        string[] parts = ["\n", "\n\n", "\f", " ", ". ", "。", "word", "字", "😀", new('x', 700), new(' ', 500),
            string.Concat(Enumerable.Repeat("😀", 300))];
        for (var seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            var text = string.Concat(random.GetItems(parts, random.Next(200)));
            var passages = Passages.Of(new(text, [new(0)]), maxTokens: 100);
            Assert.Equal(text.Where(letter => !char.IsWhiteSpace(letter)),
                passages.SelectMany(one => one.Text).Where(letter => !char.IsWhiteSpace(letter)));
            Assert.All(passages, one => Assert.True(one.Text.Length is > 0 and <= 400 && !char.IsLowSurrogate(one.Text[0]), $"seed {seed}"));
        }
    }
}
