using System.CommandLine;
using System.CommandLine.Parsing;
using Mesh.Contracts.Experts;
using Mesh.Platform.Files;
using Mesh.Tool.Conversations;
using Mesh.Tool.Governance;

namespace Mesh.Tool.Verbs;

/// <summary><c>mesh chat</c>: a conversation in the terminal, or one answer to the words and the pipe that it is given.</summary>
internal static class ChatVerb
{
    private const int MaxTemperature = 2;

    public static Command Create(Terminal terminal)
    {
        var name = new Argument<string>("model") { Description = "Model name.", DefaultValueFactory = _ => ChatModel.Default };
        var words = new Argument<string[]>("prompt") { Description = "Answer this once and exit. Piped input is appended." };
        var system = new Option<string?>("--system") { Description = "System prompt." };
        var temperature = new Option<double?>("--temperature") { Description = $"Sampling temperature, 0 to {MaxTemperature}." };
        var maxTokens = new Option<int?>("--max-tokens") { Description = "Maximum tokens per answer." };
        var seed = new Option<long?>("--seed") { Description = "Sampling seed." };
        var keepAlive = new Option<string?>("--keep-alive", "--keepalive") { Description = "How long the model stays loaded, such as 5m." };
        var verb = new Verb("chat", "Chat with a model.", "mesh chat\nmesh chat arithmetic 'What is 17 + 25?'\nmesh chat mesh 'Summarize this:' < notes.txt")
        {
            name, words, system, temperature, maxTokens, seed, keepAlive,
        };
        verb.HandlesInterrupt = true;
        var mesh = new MeshOptions(verb, terminal, hasJson: false);
        verb.Does(terminal, async (arguments, cancellationToken) =>
        {
            RefuseUnknownOptions(arguments);
            var settings = new ChatRequest(
                arguments.GetValue(name)!, arguments.GetValue(temperature), arguments.GetValue(maxTokens), arguments.GetValue(seed), arguments.GetValue(keepAlive));
            Check(settings);
            using var router = mesh.Open(arguments);
            router.Service = Problem.Router;
            var (conversation, pipe, given) = (new Conversation(arguments.GetValue(system)), terminal.Streams.Pipe, arguments.GetValue(words) ?? []);
            var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            ChatSession session;
            using (terminal.Streams.OnInterrupt(stop.Cancel))
            {
                var model = await ChatModel.FindAsync(router, settings.Model, stop.Token);
                session = new(terminal, model, settings, conversation, showsReasoning: pipe is null && terminal.Streams.IsOutputTerminal);
                if (pipe is not null || given.Length > 0)
                {
                    await session.AskAsync(await PromptAsync(given, pipe, stop.Token), stop.Token);
                    return ExitCode.Ok;
                }
            }
            return await new ChatLoop(terminal, session, conversation).RunAsync(settings.Model, cancellationToken);
        });
        return verb;
    }

    /// <summary>The parser takes a misspelt option for a word of the prompt. After <c>--</c> it is one.</summary>
    private static void RefuseUnknownOptions(ParseResult arguments)
    {
        var words = arguments.CommandResult.Children.OfType<ArgumentResult>().SelectMany(result => result.Tokens).ToArray();
        foreach (var token in arguments.Tokens.TakeWhile(token => token.Type != TokenType.DoubleDash).Where(words.Contains))
            if (token.Value is ['-', '-', _, ..] && !token.Value.Any(char.IsWhiteSpace))
                throw ToolException.Usage($"{WrongArguments.Unknown(arguments.CommandResult.Command, token.Value.Split('=')[0])} If it is part of the prompt, put -- before it.");
    }

    private static void Check(ChatRequest settings)
    {
        if (settings.Temperature is < 0 or > MaxTemperature)
            throw ToolException.Usage($"--temperature must be 0 to {MaxTemperature}.");
        if (settings.MaxTokens < 1)
            throw ToolException.Usage("--max-tokens must be 1 or more.");
        if (settings.KeepAlive is { } time && KeepAliveTime.Parse(time) is null)
            throw ToolException.Usage($"--keep-alive must be {KeepAliveTime.Rule}.");
    }

    private static async Task<string> PromptAsync(string[] words, Stream? pipe, CancellationToken cancellationToken)
    {
        try
        {
            var piped = pipe is null ? "" : await Task.Run(() => TextFile.Read(pipe, "The input"), cancellationToken).WaitAsync(cancellationToken);
            var prompt = $"{string.Join(' ', words)}\n\n{piped}".Trim('\n');
            return prompt.Contains('\0') ? throw ToolException.Usage("The input is not text: it contains zero bytes.")
                : string.IsNullOrWhiteSpace(prompt) ? throw ToolException.Usage("The prompt is empty. Give it after the model's name, or pipe it in.")
                : prompt;
        }
        catch (InvalidDataException fault)
        {
            throw ToolException.Usage(fault.Message);
        }
    }
}
