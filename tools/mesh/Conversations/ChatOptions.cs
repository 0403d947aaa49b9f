using System.CommandLine;
using System.CommandLine.Parsing;
using Mesh.Contracts.Experts;
using Mesh.Platform.Files;
using Mesh.Tool.Chat;
using Mesh.Tool.Client;
using Mesh.Tool.Documents;
using Mesh.Tool.Parsing;
using Mesh.Tool.Pulling;

namespace Mesh.Tool.Conversations;

/// <summary>What <c>mesh chat</c> and <c>mesh run</c> share: the prompt, the options, and the conversation that they ask for.</summary>
internal sealed class ChatOptions
{
    private const int MaxTemperature = 2;

    private readonly Terminal _terminal;
    private readonly Argument<string[]> _words = new("prompt") { Description = "Answer this once and exit. Image files that it names are attached. Piped input is appended." };
    private readonly Option<string[]> _images = new("--image") { Description = "Image for the first message: PNG, JPEG, WebP, GIF or BMP. Repeatable.", HelpName = "file" };
    private readonly Option<string?> _system = new("--system") { Description = "System prompt." };
    private readonly Option<double?> _temperature = new("--temperature") { Description = $"Sampling temperature, 0 to {MaxTemperature}." };
    private readonly Option<int?> _maxTokens = new("--max-tokens") { Description = "Maximum tokens per answer." };
    private readonly Option<long?> _seed = new("--seed") { Description = "Sampling seed." };
    private readonly Option<string?> _keepAlive = new("--keep-alive", "--keepalive") { Description = "How long the model stays loaded, such as 5m." };
    private readonly Option<string?> _think = new(PromptWords.Think)
    {
        Description = "Reasoning: --think alone, or --think=true, false, low, medium or high. Default: the model's.",
    };
    private readonly Option<string[]> _tools = new("--tools") { Description = "MCP servers or single tools, such as files,git/status.", HelpName = "names" };
    private readonly Option<string[]> _docs = new("--docs")
    {
        Description = "Answer from this collection of `mesh docs`, with sources. Repeatable. The model may then be left out.",
        HelpName = "name",
    };
    private readonly Argument<string?> _model;
    private readonly Option<bool> _search = new("--search") { Description = "Let the model search the web.", Arity = ArgumentArity.Zero };
    private readonly Option<bool> _allow = new("--allow") { Description = "Approve every call of these tools in advance.", Arity = ArgumentArity.Zero };

    /// <param name="verb">It has the argument for the model already.</param>
    public ChatOptions(Verb verb, Terminal terminal)
    {
        (_terminal, verb.HandlesInterrupt) = (terminal, true);
        _model = (Argument<string?>)verb.Arguments[0];
        verb.Arguments.Add(_words);
        foreach (var option in new Option[] { _images, _system, _think, _docs, _tools, _search, _allow, _temperature, _maxTokens, _seed, _keepAlive })
            verb.Options.Add(option);
    }

    /// <summary>Whether documents are asked without a model's name. The first word, if any, is then a question.</summary>
    public bool TakesDefaultModel(ParseResult arguments) => arguments.GetValue(_docs) is [_, ..] && (arguments.GetValue(_model) is not { } word
        || (word.Any(c => char.IsWhiteSpace(c) || c == '?' || !char.IsAscii(c)) && !Path.Exists(word)));

    /// <summary>Comes before a download, so that a misspelt name costs none.</summary>
    /// <exception cref="ToolException">A collection is unknown.</exception>
    public async Task<ToolChoice> ChooseDocumentsAsync(ParseResult arguments, GovernanceClient router, CancellationToken cancellationToken)
    {
        var tools = new ToolChoice(router);
        foreach (var name in arguments.GetValue(_docs) ?? [])
        {
            var collection = await new DocumentClient(router).FindAsync(name, cancellationToken);
            DocsVerb.TellUnindexed(collection, _terminal);
            tools.Collections = [.. tools.Collections.Union([collection.Id])];
        }
        return tools;
    }

    /// <exception cref="ToolException">An option is wrong.</exception>
    public ChatRequest Read(ParseResult arguments, string model)
    {
        RefuseUnknownOptions(arguments);
        model = TakesDefaultModel(arguments) ? ChatModel.Default : model;
        var settings = new ChatRequest(model, arguments.GetValue(_temperature), arguments.GetValue(_maxTokens), arguments.GetValue(_seed), arguments.GetValue(_keepAlive));
        Check(settings);
        if (arguments.GetValue(_allow) && arguments.GetValue(_tools) is not [_, ..])
            throw ToolException.Usage("--allow needs --tools.");
        return arguments.GetValue(_think) is not { } level ? settings
            : settings.With(Thinking.Parse(level) ?? throw ToolException.Usage($"--think must be {Thinking.Values}."));
    }

    /// <exception cref="ToolException">A file cannot be used.</exception>
    public Attachments ReadImages(ParseResult arguments)
    {
        var images = new Attachments();
        images.Add(arguments.GetValue(_images) ?? []);
        return images;
    }

    /// <returns>The exit code.</returns>
    public async Task<int> TalkAsync(
        ParseResult arguments, GovernanceClient router, ChatRequest settings, Attachments images, ToolChoice tools,
        CancellationToken cancellationToken)
    {
        var (conversation, pipe, given) = (new Conversation(arguments.GetValue(_system)), _terminal.Streams.Pipe, arguments.GetValue(_words) ?? []);
        if (TakesDefaultModel(arguments) && arguments.GetValue(_model) is { } question)
            given = [question, .. given];
        var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        ChatSession session;
        using (_terminal.Streams.OnInterrupt(stop.Cancel))
        {
            var model = await ChatModel.FindAsync(router, settings.Model, stop.Token);
            await tools.ChooseAsync(arguments.GetValue(_tools) ?? [], stop.Token);
            if (arguments.GetValue(_allow))
                tools.AllowChosen();
            await tools.SearchAsync(arguments.GetValue(_search), stop.Token);
            session = new(_terminal, model, settings, conversation, tools, showsReasoning: pipe is null && _terminal.Streams.IsOutputTerminal)
            {
                OfferEmbedderAsync = (name, step) => EmbedderOffer.MakeAsync(name, router, _terminal, _terminal.IsInteractive, step),
            };
            if (pipe is not null || given.Length > 0)
            {
                var prompt = await PromptAsync(given, pipe, stop.Token);
                // Piped text may be anybody's, so it must not choose files to send.
                await session.AttachNamedAsync(string.Join(' ', given), images, stop.Token);
                await session.AskAsync(new("user", prompt) { Images = images.Take() }, stop.Token);
                return ExitCode.Ok;
            }
        }
        return await new ChatLoop(_terminal, session, conversation, images, tools).RunAsync(settings.Model, cancellationToken);
    }

    /// <summary>The parser takes a misspelt option for a word of the prompt. <see cref="PromptWords"/> puts real words after <c>--</c>.</summary>
    private static void RefuseUnknownOptions(ParseResult arguments)
    {
        if (arguments.Tokens.TakeWhile(token => token.Type != TokenType.DoubleDash).FirstOrDefault(IsWord) is { } wrong)
            throw ToolException.Usage(
                $"{WrongArguments.Unknown(arguments.CommandResult.Command, wrong.Value.Split('=')[0])} If it is part of the prompt, put -- before it.");

        bool IsWord(Token token) =>
            arguments.CommandResult.Children.OfType<ArgumentResult>().Any(result => result.Tokens.Any(word => ReferenceEquals(word, token)));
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
