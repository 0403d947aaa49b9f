using Mesh.Bench.Turns;

namespace Mesh.Bench.Peer;

/// <summary>What one user sees of a server that has just started, and the texts that such a user has rewritten.</summary>
/// <param name="TokenSeconds">The first whole answer's time, divided by its tokens.</param>
internal sealed record UserRound(double StartSeconds, double TokenSeconds, double ResidentMegabytes, double PrivateMegabytes)
{
    private const string Text = "The old mill stands at the bend of the river, a short walk from the village. It was built of grey stone more than two hundred years ago, and for "
        + "most of that time it ground the corn of every farm in the valley. The wheel stopped in the year of the great flood. For a long time nobody went there but children "
        + "and swallows. Then a teacher from the town bought the ruin, mended the roof and cleared the channel. Today the wheel turns again on Sundays, and visitors can buy "
        + "a bag of flour at the door. The money pays for the next repair, because there is always a next repair.";

    private static readonly string[] Edits = ["Correct the spelling in this text.", "Repeat this text exactly.", "Fix the commas in this text. Keep everything else as it is."];
    private static readonly string[] Fields = ["weight", "price", "volume", "length"], Names = ["result", "amount", "value"];
    private static readonly string Functions =
        string.Concat(Fields.Select(n => $"def {n}_of(items):\n    total = 0\n    for item in items:\n        total = total + item.{n}\n    return total\n\n"));

    /// <param name="settling">How long the server goes on starting after its first answer.</param>
    public static async Task<UserRound> RunAsync(string model, Func<Server> start, TimeSpan settling)
    {
        // Both servers find the file in the system's cache.
        await using var file = File.OpenRead(model);
        await file.CopyToAsync(Stream.Null);
        // Larger models get shorter answers.
        var tokens = (int)Math.Clamp(4e10 / file.Length, 12, 96);
        await using var server = start();
        var (started, answer) = (await server.FirstAnswerAsync(), await Workload.AnswerAsync(server, tokens));
        await Task.Delay(settling);
        return new(started, answer.Seconds / tokens, server.Use("Pss").Megabytes, server.Use().Megabytes);
    }

    public static string TextPrompt(int n) => $"{Edits[n % Edits.Length]}\n\n{Text}";

    public static string CodePrompt(int n) => $"Repeat this code, with the name {Names[n % Names.Length]} in place of total.\n\n{Functions}";
}
