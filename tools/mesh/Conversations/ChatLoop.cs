using System.Text;
using Mesh.Contracts.Texts;
using Mesh.Platform.Files;
using Mesh.Tool.Chat;
using Mesh.Tool.Texts;
using Spectre.Console;

namespace Mesh.Tool.Conversations;

/// <summary>A conversation at the keyboard. Ctrl+C ends only what is going on: an answer, or the typing of a question.</summary>
internal sealed class ChatLoop(Terminal terminal, ChatSession session, Conversation conversation, Attachments attachments, ToolChoice tools)
{
    private const string Quotes = "\"\"\"";

    private const string Help = $"""""
        /image   Attach images to the next message: /image FILE..., or name them in the message
        /think   Set reasoning: /think on|off|low|medium|high
        /tools   List the MCP servers, or choose: /tools NAME,NAME/TOOL... or /tools off
        /search  Let the model search the web: /search on|off
        /result  Show the last result of a tool
        /correct Remember the right answer to the last question: /correct TEXT
        /clear   Forget the conversation
        /bye     Exit, as Ctrl+D does
        /help    Show this help
        {Quotes}      Begin and end a message of several lines
        Ctrl+C   Stop the answer
        """"";

    /// <summary>With those of Ollama, which people try here.</summary>
    private static readonly string[] Commands =
        ["/image", "/think", "/tools", "/search", "/result", "/correct", "/clear", "/bye", "/help", "/set", "/show", "/load", "/save"];

    private readonly LineEditor _editor = new(terminal.Streams, ScreenOf(terminal), TextFile.MostBytes);
    private volatile CancellationTokenSource? _step;
    private (Task Done, CancellationTokenSource Stop)? _reading;

    private TextWriter Screen => ScreenOf(terminal).Profile.Out.Writer;

    /// <returns>The exit code of the last question.</returns>
    public async Task<int> RunAsync(string model, CancellationToken cancellationToken)
    {
        terminal.Streams.MarkPastes(true);
        try
        {
            await ReadAheadAsync();
            return await TalkAsync(model, cancellationToken);
        }
        finally
        {
            await StopReadingAsync();
            terminal.Streams.MarkPastes(false);
        }
    }

    private async Task<int> TalkAsync(string model, CancellationToken cancellationToken)
    {
        using var interrupts = terminal.Streams.OnInterrupt(() => _step?.Cancel());
        Screen.WriteLine($"Chatting with {Plain.Of(model)}. Type /help for help, /bye to exit.");
        var code = ExitCode.Ok;
        while (!terminal.Streams.IsOutputClosed)
        {
            // Not disposed, since the signal may come at any time.
            var step = _step = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            var isTyping = true;
            IReadOnlyList<byte[]> images = [];
            try
            {
                if (await ReadQuestionAsync(step.Token) is not { } question)
                    break;
                await StopReadingAsync();
                await session.AttachNamedAsync(question, attachments, step.Token);
                (isTyping, code, images) = (false, ExitCode.Ok, attachments.Take());
                await session.AskAsync(new("user", question) { Images = images }, step.Token);
                if (session.IsCacheStale)
                    await ReadAheadAsync();
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                Screen.WriteLine(isTyping ? "Use Ctrl+D or /bye to exit." : "Stopped.");
            }
            catch (ToolException fault)
            {
                terminal.Say($"[red]{fault.Message}[/]");
                if (images.Count > 0)
                    Screen.WriteLine("If you repeat the message, attach its images again.");
                code = fault.Code;
            }
            Screen.WriteLine();
        }
        return code;
    }

    /// <summary>Only starts the reading, which goes on while the user types.</summary>
    private async Task ReadAheadAsync()
    {
        await StopReadingAsync();
        var stop = new CancellationTokenSource();
        _reading = (session.ReadAheadAsync(attachments.Images, stop.Token), stop);
    }

    private async Task StopReadingAsync()
    {
        if (_reading is not var (done, stop))
            return;
        _reading = null;
        await stop.CancelAsync();
        await done;
        stop.Dispose();
    }

    /// <summary>With <c>mesh chat | tee FILE</c> the file gets only the answers.</summary>
    private static IAnsiConsole ScreenOf(Terminal terminal) => terminal.Streams.IsOutputTerminal ? terminal.Out : terminal.Error;

    /// <returns>Null at the end of the conversation.</returns>
    private async Task<string?> ReadQuestionAsync(CancellationToken cancellationToken)
    {
        while (await _editor.ReadAsync(">>> ", cancellationToken) is { } line)
            switch (line.Trim())
            {
                case "/bye" or "/exit" or "/quit":
                    return null;
                case "/clear":
                    conversation.Clear();
                    attachments.Take();
                    Screen.WriteLine("Cleared the conversation.");
                    break;
                case "/help" or "/?":
                    Screen.WriteLine(Help);
                    break;
                case var command when command.Split((char[]?)null, 2) is ["/image", .. var paths]:
                    Attach(TypedPaths.Of(string.Concat(paths), Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), OperatingSystem.IsWindows()));
                    await ReadAheadAsync();
                    break;
                case var command when command.Split((char[]?)null, 2) is ["/correct", .. var correction]:
                    await session.CorrectAsync(string.Concat(correction).Trim(), cancellationToken);
                    break;
                case var command when command.Split((char[]?)null, 2) is ["/tools", .. var names]:
                    await ChooseToolsAsync(names, cancellationToken);
                    break;
                case ("/search" or "/search on" or "/search off") and var command:
                    await tools.SearchAsync(command != "/search off", cancellationToken);
                    Screen.WriteLine($"Search is {(tools.Searches ? "on" : "off")}.");
                    break;
                case var command when command.StartsWith("/search ", StringComparison.Ordinal):
                    throw ToolException.Usage("Type /search on or /search off. Then ask your question.");
                case "/result":
                    Screen.WriteLine(session.Calls.LastResult ?? "No tool has been called.");
                    break;
                case ['/', ..] command when ThinkingIn(command) is { } level:
                    var thinking = Thinking.Parse(level) ?? throw ToolException.Usage("Type /think with on, off, low, medium or high.");
                    session.Think(thinking);
                    Screen.WriteLine($"Thinking is {thinking.Effort ?? (thinking.IsOn ? "on" : "off")}.");
                    break;
                case ['/', .. var rest] when IsMeantAsCommand(rest):
                    Screen.WriteLine($"Unknown command '/{Plain.Of(rest)}'. Type /help for the commands.");
                    break;
                case var text:
                    // Pasted code may begin with a docstring.
                    var isOpened = text.StartsWith(Quotes, StringComparison.Ordinal) && (!text.Contains('\n') || text.AsSpan(..^1).Count(Quotes) == 1);
                    var question = isOpened ? await ReadLinesAsync(text[Quotes.Length..], cancellationToken) : line.TrimEnd('\n');
                    if (question?.Length >= TextFile.MostBytes)
                        throw ToolException.Usage($"The message is too long: it must have fewer than {TextFile.MostBytes} characters.");
                    if (question is null || !string.IsNullOrWhiteSpace(question))
                        return question;
                    break;
            }
        return null;
    }

    private static string? ThinkingIn(string command) => command.Split(' ', StringSplitOptions.RemoveEmptyEntries) switch
    {
        ["/think"] or ["/set", "think"] => "on",
        ["/nothink"] or ["/set", "nothink"] => "off",
        (["/think", _] or ["/set", "think", _]) and [.., var level] => level,
        _ => null,
    };

    /// <summary>A path, as in "/etc/hosts is what?" or "/tmp is full", is no command. Nor is a sentence after "/think".</summary>
    private static bool IsMeantAsCommand(string afterSlash) =>
        afterSlash.Split(' ', 2) is [not "think" and var name, .. var more] && !afterSlash.Contains('\n')
        && name.All(char.IsAsciiLetter) && (more is [] || Spelling.Nearest(Commands, $"/{name}") is not null);

    private async Task ChooseToolsAsync(string[] names, CancellationToken cancellationToken)
    {
        if (names is [])
            Screen.WriteLine($"Servers that you may use: {Listed(await tools.ServersAsync(cancellationToken))}.");
        else
            await tools.ChooseAsync(names is ["off"] ? [] : names, cancellationToken);
        Screen.WriteLine($"Tools in use: {Listed(tools.Names)}.");

        static string Listed(string[] names) => names is [] ? "none" : Plain.Of(string.Join(", ", names));
    }

    private void Attach(IReadOnlyList<string> paths)
    {
        if (paths.Count == 0)
            throw ToolException.Usage("Name the image: /image FILE. You can drop the file on the terminal.");
        attachments.Add(paths);
        Screen.WriteLine($"Attached {Plain.Of(string.Join(", ", paths.Select(Path.GetFileName)))} to your next message.");
    }

    /// <summary>Reads up to the closing quotes. What is too long is read to its end too, or its rest would be taken for questions.</summary>
    private async Task<string?> ReadLinesAsync(string first, CancellationToken cancellationToken)
    {
        var text = new StringBuilder();
        for (var line = first; line is not null; line = await _editor.ReadAsync("... ", cancellationToken))
        {
            var isLast = line.TrimEnd().EndsWith(Quotes, StringComparison.Ordinal);
            if (text.Length < 2 * TextFile.MostBytes)
                text.Append(isLast ? line.TrimEnd()[..^Quotes.Length] : line).Append('\n');
            if (isLast)
                return text.ToString().Trim('\n');
        }
        return null;
    }
}
