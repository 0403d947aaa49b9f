namespace SelfPrompt.Agent.Asking;

/// <summary>Checks that each number of an answer is one that a tool returned. It cannot tell whether it is said of the right thing.</summary>
internal static class NumberCheck
{
    /// <returns>The numbers that no result has, as the answer writes them.</returns>
    public static List<string> Unsupported(string answer, IEnumerable<string> results)
    {
        var known = results.SelectMany(Quantity.AllIn).ToList();
        return [.. Quantity.AllIn(answer).Where(said => !known.Exists(fact => Supports(fact, said))).Select(said => said.Text).Distinct()];
    }

    /// <summary>Joins lines. A numbered list gets bullets, since its numbers are no facts.</summary>
    public static string WithBullets(IEnumerable<string> lines)
    {
        var next = 1;
        return string.Join('\n', lines.Select(line =>
        {
            if (line.Split(' ', 2) is not [var mark, var rest] || (mark != $"{next}." && mark != $"{next})"))
                return line;
            next++;
            return $"- {rest}";
        }));
    }

    private static bool Supports(Quantity fact, Quantity said) =>
        double.IsNaN(said.Value) ? fact.Text == said.Text
        : said.Unit == fact.Unit ? Rounds(fact.Value * fact.Scale / said.Scale, said)
        : said.Unit == Unit.None && fact.Unit != Unit.Percent && Rounds(fact.Value, said);

    /// <summary>Zeros at the end count as rounding only within a tenth: 30,000 may be 29,876, but 100 is not 51.</summary>
    private static bool Rounds(double exact, Quantity said)
    {
        if (said.Value == 0)
            return exact == 0;
        var place = said.Step;
        while (place >= 1 && said.Value % (10 * place) == 0)
            place *= 10;
        var tolerance = Math.Max(Math.Min(said.Step / 2, said.Value / 4), Math.Min(place / 2, said.Value / 10));
        return Math.Abs(exact - said.Value) <= tolerance * (1 + 1e-9);
    }
}
