using System.Diagnostics;
using Mesh.Bench.Running;

namespace Mesh.Bench.Peer;

/// <summary>What one user sees of a server, from its start until it is idle again. Each figure goes to its row.</summary>
/// <param name="modelBytes">Larger models get shorter answers.</param>
internal sealed class UserRound(Server server, long modelBytes, Action<string, double> add)
{
    public const string Start = "from the start to an answer, s", Cold = "tokens/s, first answer after the start", Warm = "tokens/s, warm",
        Known = "first token behind a known system text, ms", Rewrite = "tokens/s, rewriting a given text", Code = "tokens/s, asked to rewrite code",
        Tenth = "tokens/s, tenth turn of a conversation", TenthRead = "prompt tokens computed in the tenth turn",
        Rested = "first token of a cached prompt after 15 idle seconds, ms",
        Eight = "tokens/s, eight at once", Memory = "private memory of all processes, MB", Idle = "idle, % of a core";

    private const string Text = "The old mill stands at the bend of the river, a short walk from the village. It was built of grey stone more than two hundred years ago, and for "
        + "most of that time it ground the corn of every farm in the valley. The wheel stopped in the year of the great flood. For a long time nobody went there but children "
        + "and swallows. Then a teacher from the town bought the ruin, mended the roof and cleared the channel. Today the wheel turns again on Sundays, and visitors can buy "
        + "a bag of flour at the door. The money pays for the next repair, because there is always a next repair.";

    private static readonly string Rules = string.Join(' ', Enumerable.Range(0, 150).Select(n => $"rule{n}"));
    private static readonly string[] Edits = ["Correct the spelling in this text.", "Repeat this text exactly.", "Fix the commas in this text. Keep everything else as it is."];
    private static readonly string[] Fields = ["weight", "price", "volume", "length"], Names = ["result", "amount", "value"];
    private static readonly string Functions =
        string.Concat(Fields.Select(n => $"def {n}_of(items):\n    total = 0\n    for item in items:\n        total = total + item.{n}\n    return total\n\n"));
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(10), Rest = TimeSpan.FromSeconds(15);

    private readonly int _tokens = (int)Math.Clamp(4e10 / modelBytes, 12, 96);

    public async Task StartAsync()
    {
        add(Start, await server.FirstAnswerAsync());
        add(Cold, _tokens / await server.AskAsync("Write about the sea.", _tokens));
    }

    /// <summary>After <see cref="StartAsync"/>.</summary>
    /// <param name="settling">How long the server goes on starting after its first answer.</param>
    public async Task WarmAsync(TimeSpan settling)
    {
        await Task.Delay(settling);
        add(Warm, _tokens / await MedianAsync(3, n => server.AskAsync($"Write about day {n}.", _tokens)));
        await server.AskAsync("Hi", 1);
        await Task.Delay(Rest);
        add(Rested, 1000 * await server.AskAsync("Hi", 1));
    }

    /// <summary>After <see cref="WarmAsync"/>.</summary>
    /// <param name="isTrained">Random weights rewrite nothing.</param>
    public async Task UseAsync(bool isTrained)
    {
        await server.AskAsync("Begin.", 1, Rules);
        add(Known, 1000 * await MedianAsync(5, n => server.AskAsync($"Write about night {n}.", 1, Rules)));
        if (isTrained)
            await RewriteAsync();
        await TalkAsync(drafts: isTrained);
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(Enumerable.Range(0, 8).Select(n => server.AskAsync($"Write about town {n}.", _tokens)));
        add(Eight, 8 * _tokens / clock.Elapsed.TotalSeconds);

        await Task.Delay(Pause);
        var before = server.Use().Seconds;
        await Task.Delay(Pause);
        var (megabytes, seconds) = server.Use();
        add(Memory, megabytes);
        add(Idle, 100 * (seconds - before) / Pause.TotalSeconds);
    }

    public async Task RewriteAsync()
    {
        add(Rewrite, 128 / await MedianAsync(Edits.Length, n => server.AskAsync(TextPrompt(n), 128)));
        add(Code, 160 / await MedianAsync(Names.Length, n => server.AskAsync(CodePrompt(n), 160)));
    }

    public static string TextPrompt(int n) => $"{Edits[n % Edits.Length]}\n\n{Text}";

    public static string CodePrompt(int n) => $"Repeat this code, with the name {Names[n % Names.Length]} in place of total.\n\n{Functions}";

    /// <summary>Both servers get the same history of about 900 tokens. So it has given answers instead of their own, and each turn computes the last answer again.</summary>
    /// <param name="drafts">Random weights often repeat one token, which drafts would predict.</param>
    private async Task TalkAsync(bool drafts)
    {
        const int Conversations = 3, Turns = 10, EarlyTokens = 4;
        var (sentences, last) = (Text.Split(". "), new List<(double Seconds, int Computed)>());
        for (var n = 0; n < Conversations; n++)
        {
            List<(string Role, string Content)> messages = [("system", Text)];
            for (var turn = 1; turn <= Turns; turn++)
            {
                messages.Add(("user", $"This is question {turn} of visitor {n}. What else should one know about the mill, the river and the village before going there?"));
                var answer = await server.AskAsync(messages, turn == Turns ? _tokens : EarlyTokens, drafts);
                messages.Add(("assistant", $"{sentences[turn % sentences.Length]}. {sentences[(turn + 1) % sentences.Length]}."));
                if (turn == Turns)
                    last.Add(answer);
            }
        }
        add(Tenth, _tokens / last.Select(answer => answer.Seconds).Median());
        add(TenthRead, last.Select(answer => (double)answer.Computed).Median());
    }

    private static async Task<double> MedianAsync(int count, Func<int, Task<double>> measure)
    {
        var values = new List<double>();
        for (var n = 0; n < count; n++)
            values.Add(await measure(n));
        return values.Median();
    }
}
