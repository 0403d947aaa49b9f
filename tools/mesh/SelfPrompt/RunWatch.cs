using System.Text.Json;
using Mesh.Contracts.Timing;
using Mesh.Tool.Client;

namespace Mesh.Tool.SelfPrompt;

/// <summary>Follows a run, a line a step, until it waits for people or ends. Whoever stops watching stops nothing.</summary>
internal sealed class RunWatch(Terminal terminal, GovernanceClient client, bool isJson)
{
    private const string Review = "review";
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>A mesh that restarts is away for less.</summary>
    private static readonly TimeSpan MostAway = TimeSpan.FromMinutes(2);

    /// <param name="toEnd">Also while people decide.</param>
    public async Task<int> FollowAsync(string run, bool toEnd, TimeSpan? timeout, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(timeout ?? Timeout.InfiniteTimeSpan, terminal.Clock, cancellationToken);
        try
        {
            var (raw, answer) = await FollowAsync(run, toEnd, deadline.Token);
            if (isJson)
                terminal.Print(raw.GetRawText());
            else if (!answer.IsOver && answer.Proposal is { } last)
                foreach (var hash in answer.Steps.Select(step => step.Proposal).OfType<string>().Append(last).Distinct())
                    terminal.Print($"Waiting for approval: mesh show {hash[..12]}");
            else
                terminal.Print($"Finished: {answer.Status}");
            return ExitCode.Ok;
        }
        catch (OperationCanceledException) when (deadline.Token.IsCancellationRequested)
        {
            terminal.Say($"Stopped waiting. The run continues: mesh selfprompt status {AgentViews.Short(run)}");
            return cancellationToken.IsCancellationRequested ? ExitCode.Interrupted : ExitCode.TimedOut;
        }
    }

    private async Task<(JsonElement Raw, RunAnswer Answer)> FollowAsync(string run, bool toEnd, CancellationToken cancellationToken)
    {
        var shown = 0;
        long? away = null;
        while (true)
        {
            try
            {
                var raw = await client.GetAsync($"selfprompt/runs/{run}", cancellationToken);
                var answer = client.Read(raw, AgentAnswerJson.Default.RunAnswer);
                away = null;
                foreach (var step in answer.Steps.Skip(shown))
                    terminal.Say($"{step.Step}: {step.Summary}");
                shown = answer.Steps.Count;
                if (answer.IsOver || (!toEnd && answer.Steps.Any(step => step.Step == Review) && answer.Proposal is not null))
                    return (raw, answer);
            }
            catch (ToolException fault) when (shown > 0 && fault.Code is ExitCode.Unreachable or ExitCode.TimedOut)
            {
                if (terminal.Clock.GetElapsedTime(away ??= terminal.Clock.GetTimestamp()) > MostAway)
                    throw;
            }
            await Task.Delay(Pause, terminal.Clock, cancellationToken);
        }
    }
}
