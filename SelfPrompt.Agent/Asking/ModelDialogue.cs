using System.Text.Json;
using Mesh.Contracts.Labels;
using Microsoft.SemanticKernel;
using Microsoft.SemanticKernel.Agents;
using Microsoft.SemanticKernel.ChatCompletion;
using Microsoft.SemanticKernel.Connectors.OpenAI;
using SelfPrompt.Agent.Policy;
using static System.FormattableString;

namespace SelfPrompt.Agent.Asking;

/// <param name="message">What the model did, to follow its name in a sentence.</param>
internal sealed class NoAnswerException(string message) : Exception(message);

/// <summary>One model's turns on one question. The kernel does not loop by itself, so that each turn passes the gate.</summary>
internal sealed class ModelDialogue(Question question, ToolModel model, Kernel kernel, ToolGate gate, QuestionTools tools, Handles handles)
{
    private const int CharactersPerToken = 3, InstructionTokens = 700, MaxCallsAtOnce = 8, MaxCharacters = 4000;

    private const string Instructions =
        "You answer questions about a mesh of computers that runs language models. First call a tool. "
        + "Then answer in English, in a few plain sentences. Use only numbers that a tool returned, with their units. Do not calculate. "
        + "Write names such as model-A exactly as they are. If the tools do not show the answer, say so.";

    private readonly ChatHistoryAgentThread _thread = new();
    private readonly Dictionary<string, int> _calls = [];

    /// <summary>Reasoning cannot be turned off on every server.</summary>
    private int MaxTokens => model.Host == ModelHost.Worker ? 512 : 2048;

    /// <returns>The checked answer, with the real names.</returns>
    /// <exception cref="NoAnswerException">The model loops, or its answer is still wrong after one correction.</exception>
    public async Task<string> RunAsync(CancellationToken cancellationToken)
    {
        var prompt = Invariant($"My local time is {question.Asked:dddd yyyy-MM-dd HH:mm}.\n{handles.HideInQuestion(question.Text)}");
        List<ChatMessageContent> next = [new(AuthorRole.User, prompt)];
        for (var isCorrected = false; ;)
        {
            var reply = await TurnAsync(next, cancellationToken);
            next = [];
            foreach (var call in FunctionCallContent.GetFunctionCalls(reply))
                next.Add(next.Count < MaxCallsAtOnce
                    ? new FunctionResultContent(call, await CallAsync(call, cancellationToken)).ToChatMessage()
                    : throw new NoAnswerException("called too many tools at once"));
            if (next.Count > 0)
                continue;
            var text = TextOf(reply);
            if (FaultOf(reply, text) is not var (fault, correction))
                return handles.Reveal(text);
            if (isCorrected)
                throw new NoAnswerException(fault);
            isCorrected = true;
            question.Tell($"The model {fault}. Asking it once more.");
            next.Add(new(AuthorRole.User, correction));
        }
    }

    private static string TextOf(ChatMessageContent reply) =>
        NumberCheck.WithBullets((reply.Content ?? "").Split("</think>")[^1].Split('\n').Select(Handles.Printable)).Trim();

    private (string Fault, string Correction)? FaultOf(ChatMessageContent reply, string text)
    {
        if (tools.Results.Count == 0)
            return ("answered without reading any data", "Call a tool first, and answer from its result.");
        if (text.Length is 0 or > MaxCharacters || reply.Metadata?.GetValueOrDefault("FinishReason") is "Length")
            return ("gave no complete answer", "Answer in a few short sentences.");
        if (handles.Unknown(text) is { } name)
            return ("made up a name", $"There is no {name}. Answer again with the names that the tools returned.");
        return NumberCheck.Unsupported(text, tools.Results) is [_, ..] numbers
            ? ("used a number that no tool gave", $"No tool returned: {string.Join("; ", numbers.Take(8))}. Answer again without that.")
            : null;
    }

    private Task<ChatMessageContent> TurnAsync(List<ChatMessageContent> messages, CancellationToken cancellationToken)
    {
        var characters = _thread.ChatHistory.Concat(messages).SelectMany(message => message.Items)
            .Sum(item => (item is FunctionResultContent result ? result.Result : item)?.ToString()?.Length ?? 0);
        var tokens = InstructionTokens + characters / CharactersPerToken + MaxTokens;
        var agent = new ChatCompletionAgent { Instructions = Instructions, Kernel = kernel, Arguments = new(Settings()) };
        return gate.CallAsync(ToolTable.AskModel, new { }, Label.External, tokens,
            async stop => (await agent.InvokeAsync(messages, _thread, cancellationToken: stop).LastAsync(stop)).Message, cancellationToken);
    }

    private OpenAIPromptExecutionSettings Settings()
    {
        var extra = new Dictionary<string, object?>();
        if (model.Host != ModelHost.Endpoint)
            extra["mesh"] = new { own_machines = true, memory = false };
        if (model.Host == ModelHost.Worker)
            (extra["enable_thinking"], extra["parallel_tool_calls"]) = (false, false);
        return new()
        {
            MaxTokens = MaxTokens,
            Temperature = 0,
            // Not every server can force a call.
            FunctionChoiceBehavior = model.Host == ModelHost.Worker && tools.Results.Count == 0
                ? FunctionChoiceBehavior.Required(autoInvoke: false)
                : FunctionChoiceBehavior.Auto(autoInvoke: false),
#pragma warning disable SKEXP0010
            ExtraBody = extra,
#pragma warning restore SKEXP0010
        };
    }

    /// <summary>Small models drop the plugin's name and misname arguments. A tool has at most one, so any name will do.</summary>
    private async Task<string> CallAsync(FunctionCallContent call, CancellationToken cancellationToken)
    {
        var plugin = kernel.Plugins.Single();
        if (plugin.FirstOrDefault(tool => call.FunctionName.EndsWith(tool.Name, StringComparison.OrdinalIgnoreCase)) is not { } function)
            return $"There is no such tool. Use one of: {string.Join(", ", plugin.Select(tool => $"{plugin.Name}-{tool.Name}"))}.";
        var arguments = new KernelArguments();
        if (function.Metadata.Parameters is [var parameter])
        {
            if (call.Exception is not null)
                return "The arguments are not valid JSON.";
            var value = call.Arguments?.ContainsName(parameter.Name) == true ? call.Arguments[parameter.Name]
                : string.Join(' ', call.Arguments?.Values ?? []);
            arguments[parameter.Name] = Handles.Printable($"{value}");
        }
        if (function.Name == ToolTable.QueueTask && tools.Results.Count == 0)
            return "Not started. Read the causes first.";
        var key = function.Name + JsonSerializer.Serialize(arguments.Values);
        return (_calls[key] = _calls.GetValueOrDefault(key) + 1) switch
        {
            1 => (await kernel.InvokeAsync<string>(function, arguments, cancellationToken))!,
            2 => "You have this result already. Answer the question now.",
            _ => throw new NoAnswerException("kept repeating the same call"),
        };
    }
}
