using System.CommandLine;
using System.Text.Json;
using Mesh.Contracts.Records;
using Mesh.Tool.Client;

namespace Mesh.Tool.SelfPrompt;

/// <summary><c>mesh selfprompt ask</c>. The agent's budget bounds the wait.</summary>
internal static class AskVerb
{
    private const string Route = "selfprompt/questions";

    public static Verb Create(Terminal terminal)
    {
        var words = new Argument<string[]>("question") { Description = "At most 1000 characters.", Arity = ArgumentArity.OneOrMore };
        var command = new Verb("ask", "Ask the agent about the mesh.", "mesh selfprompt ask 'Why was it slow this morning?'") { words };
        var mesh = new MeshOptions(command, terminal);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            var (question, now) = (string.Join(' ', arguments.GetRequiredValue(words)), terminal.Clock.GetLocalNow());
            if (!QuestionRequest.IsValid(question))
                throw ToolException.Usage(QuestionRequest.Rule);
            using var client = mesh.Open(arguments);
            var (raw, view) = await AskAsync(new(question, now), client, terminal, cancellationToken);
            if (mesh.IsJson(arguments) || view.Error is null)
                terminal.Print(mesh.IsJson(arguments) ? raw.GetRawText() : view.ToText(now.Offset));
            return view.Error is null ? ExitCode.Ok : throw new ToolException(ExitCode.Refused, view.ToText(now.Offset));
        });
        return command;
    }

    private static async Task<(JsonElement, QuestionView)> AskAsync(
        QuestionRequest question, GovernanceClient client, Terminal terminal, CancellationToken cancellationToken)
    {
        var raw = await client.PostAsync(Route, JsonSerializer.Serialize(question, QuestionJson.Default.QuestionRequest), cancellationToken);
        for (var seen = 0; ;)
        {
            var view = client.Read(raw, QuestionJson.Default.QuestionView);
            for (; seen < view.Steps.Count; seen++)
                terminal.Say($"{view.Steps[seen]}");
            if (view.IsOver)
                return (raw, view);
            try
            {
                raw = await client.GetAsync($"{Route}/{view.Id}?seen={seen}", cancellationToken);
            }
            catch (OperationCanceledException)
            {
                // If this fails, the agent ends the question once nobody polls it.
                using var soon = new CancellationTokenSource(TimeSpan.FromSeconds(1), terminal.Clock);
                await client.RemoveAsync($"{Route}/{view.Id}", soon.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                throw;
            }
        }
    }
}
