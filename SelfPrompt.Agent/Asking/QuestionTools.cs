using System.ComponentModel;
using Mesh.Contracts.Labels;
using Microsoft.SemanticKernel;
using SelfPrompt.Agent.Client;
using SelfPrompt.Agent.Findings;
using SelfPrompt.Agent.Policy;
using SelfPrompt.Agent.Runs;

namespace SelfPrompt.Agent.Asking;

/// <returns>The id of the run.</returns>
/// <exception cref="RunRefusedException">No run can begin now.</exception>
internal delegate Task<string> BeginFollowUp(TaskKind kind, CancellationToken cancellationToken);

/// <summary>The tools of one question. No result repeats an argument, so a model cannot make a tool confirm a number.</summary>
internal sealed class QuestionTools(Question question, MeshFacts facts, ToolGate gate, BeginFollowUp begin)
{
    public const int MaxTasks = 2;
    private const string Which = "slowest or newest, with an optional period, or the id of a request";

    private static readonly Dictionary<string, TaskKind> Kinds =
        Enum.GetValues<TaskKind>().ToDictionary(kind => Runs.Runs.NameOf(kind), StringComparer.OrdinalIgnoreCase);

    /// <summary>The data that the model has read. Refusals are not among them.</summary>
    public List<string> Results { get; } = [];

    public KernelPlugin Plugin() => KernelPluginFactory.CreateFromFunctions("mesh",
    [
        KernelFunctionFactory.CreateFromMethod(CausesAsync, ToolTable.Causes, "Why requests were slow, and the cures."),
        KernelFunctionFactory.CreateFromMethod(RequestsAsync, ToolTable.Requests, "Single requests and their times."),
        KernelFunctionFactory.CreateFromMethod(UsageAsync, ToolTable.Usage, "Requests and tokens by key and day."),
        KernelFunctionFactory.CreateFromMethod(MachinesAsync, ToolTable.Machines, "The machines and models now."),
        KernelFunctionFactory.CreateFromMethod(ProposalsAsync, ToolTable.Proposals, "Your latest tasks and proposals."),
        KernelFunctionFactory.CreateFromMethod(QueueAsync, ToolTable.QueueTask,
            $"Starts a task that tests and proposes a cure. Kinds: {string.Join(", ", Kinds.Keys)}. Use waiting for slow requests."),
    ]);

    private Task<string> CausesAsync([Description(Period.Help)] string period = "", CancellationToken stop = default) =>
        ReadAsync(ToolTable.Causes, () => facts.CausesAsync(Period.Parse(period, question.Asked), stop), stop);

    private Task<string> UsageAsync([Description("today, yesterday, week or a date")] string period = "", CancellationToken stop = default) =>
        ReadAsync(ToolTable.Usage, () => Task.FromResult(facts.Usage(Period.Parse(period, question.Asked))), stop);

    private Task<string> MachinesAsync(CancellationToken stop) => ReadAsync(ToolTable.Machines, () => Task.FromResult(facts.Machines()), stop);

    private Task<string> ProposalsAsync(CancellationToken stop) => ReadAsync(ToolTable.Proposals, () => facts.ProposalsAsync(stop), stop);

    private Task<string> RequestsAsync([Description(Which)] string which = "", CancellationToken stop = default)
    {
        var words = which.ToLowerInvariant().Split([' ', ','], StringSplitOptions.RemoveEmptyEntries).ToList();
        var isNewest = words.RemoveAll(word => word is "newest" or "latest" or "recent") > 0;
        var isList = words.RemoveAll(word => word is "slowest" or "slow" or "longest") > 0 || isNewest;
        var period = string.Join(' ', words);
        return ReadAsync(ToolTable.Requests, () => isList || Period.Find(period, question.Asked) is not null
            ? facts.RequestsAsync(isNewest && period == "" ? null : Period.Parse(period, question.Asked), isNewest, stop)
            : facts.RequestAsync(facts.Handles.Reveal(which), stop), stop);
    }

    private Task<string> ReadAsync(string tool, Func<Task<string>> read, CancellationToken stop) =>
        gate.CallAsync(tool, new { }, Label.External, 0, async _ =>
        {
            question.Tell($"Reading the {tool}.");
            try
            {
                Results.Add(await read());
                return Results[^1];
            }
            catch (FormatException)
            {
                return $"The period is unknown or has not begun. Use {Period.Help}.";
            }
            catch (MeshAnswerException refused) when (refused.IsFinal)
            {
                return "Nothing was found for that. Try other arguments or another tool.";
            }
        }, stop);

    private Task<string> QueueAsync(string kind = "", CancellationToken stop = default) =>
        gate.CallAsync(ToolTable.QueueTask, new { }, Label.External, 0, async _ =>
        {
            if (!Kinds.TryGetValue(kind.Replace(' ', '_').Replace('-', '_'), out var known))
                return $"Not started. The kinds are: {string.Join(", ", Kinds.Keys)}.";
            var (name, tasks) = (Runs.Runs.NameOf(known), question.View.Tasks);
            if (tasks.Count >= MaxTasks || tasks.Any(task => task.Kind == name))
                return "Not started. You have started enough tasks.";
            try
            {
                var run = await begin(known, stop);
                question.Change(view => view with { Tasks = [.. view.Tasks, new(run, name)] });
                return "Started. People will see its result later.";
            }
            catch (RunRefusedException)
            {
                return "Not started. The agent takes no task now.";
            }
        }, stop);
}
