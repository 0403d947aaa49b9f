using System.Diagnostics;
using System.Net.Http.Json;
using Mesh.Bench.Peer;

namespace Mesh.Bench.Turns;

/// <summary>Requests that were sent at once.</summary>
/// <param name="Read">The prompt tokens of all users that were not cached.</param>
/// <param name="Written">The tokens of each user's answer.</param>
internal readonly record struct Requests(int Users, int Read, int Written);

/// <summary>What a server computed, and how long it took.</summary>
internal sealed record Work(double Seconds, params Requests[] Calls)
{
    /// <summary>The written tokens, or the prompt's where only the first token was asked for.</summary>
    public int Tokens => Calls.Sum(call => call.Written == 1 ? call.Read : call.Users * call.Written);
}

/// <summary>One way to use a server. The number of the pair chooses the texts, so both servers get the same.</summary>
internal sealed record Workload(string Name, int Pairs, Func<Server, int, Task<Work>> RunAsync)
{
    private const int Question = 40, Prompt = 2000, LongPrompt = 12_000, Answer = 48, CharactersPerToken = 4;

    /// <summary>The characters of a prompt's new part and of the answer: about the medians of ten recorded sessions of coding agents.</summary>
    private static readonly (int Prompt, int Answer)[] AgentCalls = [(5840, 408), (100, 364), (140, 452), (584, 364)];

    public static Workload[] All { get; } =
    [
        new("write", 9, (server, pair) => UsersAsync(server, 1, pair)),
        new("three", 5, (server, pair) => UsersAsync(server, 3, pair)),
        new("eight", 5, (server, pair) => UsersAsync(server, 8, pair)),
        new("read", 5, (server, pair) => AskAsync(server, [("user", Texts.Of($"read {pair}", Prompt))], 1)),
        new("read-long", 3, (server, pair) => AskAsync(server, [("user", Texts.Of($"long {pair}", LongPrompt))], 1)),
        new("attach", 3, AttachAsync),
        new("write-deep", 5, (server, _) => DeepAsync(server)),
        new("session", 3, SessionAsync),
    ];

    public static Task<Work> AnswerAsync(Server server, int tokens) => AskAsync(server, [("user", Texts.Of("start", Question))], tokens);

    private static async Task<Work> AskAsync(Server server, IReadOnlyList<(string, string)> messages, int tokens)
    {
        var (seconds, read) = await server.AskAsync(messages, tokens, samples: true);
        return new(seconds, new Requests(1, read, tokens));
    }

    private static async Task<Work> UsersAsync(Server server, int users, int pair)
    {
        var clock = Stopwatch.StartNew();
        var answers = await Task.WhenAll(
            Enumerable.Range(0, users).Select(user => AskAsync(server, [("user", Texts.Of($"{users} {pair} {user}", Question))], Answer)));
        return new(clock.Elapsed.TotalSeconds, new Requests(users, answers.Sum(answer => answer.Calls[0].Read), Answer));
    }

    /// <summary>
    /// The first token of a question about a file. The mesh reads the file during the pause, as its console has it do.
    /// llama-server's page sends nothing before the question, so it gets no such request.
    /// </summary>
    private static async Task<Work> AttachAsync(Server server, int pair)
    {
        var file = $"File: notes.txt\n```\n{Texts.Of($"attach {pair}", LongPrompt)}\n```\n\n";
        using var status = await server.Client.GetAsync("/mesh/status");
        if (status.IsSuccessStatusCode)
        {
            using var read = await server.Client.PostAsJsonAsync("/v1/chat/completions", new
            {
                messages = new[] { new { role = "user", content = file } },
                chat_template_kwargs = new { enable_thinking = false },
                mesh = new { read_ahead = true },
            });
            read.EnsureSuccessStatusCode();
        }
        return await AskAsync(server, [("user", file + Texts.Of($"ask {pair}", Question))], 1);
    }

    private static async Task<Work> DeepAsync(Server server)
    {
        (string, string)[] messages = [("user", Texts.Of("deep", LongPrompt))];
        await AskAsync(server, messages, 1);
        return await AskAsync(server, messages, Answer);
    }

    /// <summary>The history has given answers instead of the servers' own, so that both get the same prompts.</summary>
    private static async Task<Work> SessionAsync(Server server, int pair)
    {
        List<(string, string)> messages = [("system", $"Task {pair}.")];
        var works = new List<Work>();
        foreach (var (prompt, answer) in AgentCalls)
        {
            messages.Add(("user", Texts.Of($"task {pair} {messages.Count}", prompt)));
            works.Add(await AskAsync(server, messages, answer / CharactersPerToken));
            messages.Add(("assistant", Texts.Of($"task {pair} {messages.Count}", answer)));
        }
        return new(works.Sum(work => work.Seconds), [.. works.SelectMany(work => work.Calls)]);
    }
}
