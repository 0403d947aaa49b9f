using System.Text.Json;
using Mesh.Contracts.Records;
using SelfPrompt.Agent.Client;
using SelfPrompt.Agent.Findings;
using static System.FormattableString;

namespace SelfPrompt.Agent.Asking;

/// <summary>What the router knows, in a few lines that a small model can read. Handles stand in for all names.</summary>
/// <param name="now">In the asker's time zone.</param>
internal sealed class MeshFacts(MeshClient mesh, DateTimeOffset now)
{
    private const int MaxCauses = 3, MaxRequests = 4, MaxRows = 8;
    private IReadOnlyList<DayUse> _days = [];
    private MachineList _machines = new([], 0);

    public Handles Handles { get; } = new();

    public IReadOnlyList<ListedExpert> Experts { get; private set; } = [];

    /// <summary>Of the last period that a model has asked about.</summary>
    public WaitReport? LastReport { get; private set; }

    /// <summary>Learns the names that a question may use.</summary>
    public static async Task<MeshFacts> ReadAsync(MeshClient mesh, DateTimeOffset now, CancellationToken stop)
    {
        var facts = new MeshFacts(mesh, now)
        {
            Experts = (await mesh.GetAsync<ExpertList>("mesh/experts?limit=500&replicas=3", stop)).Experts,
            _machines = await mesh.GetAsync<MachineList>("mesh/machines?limit=1000", stop),
        };
        foreach (var name in facts._machines.Machines.SelectMany(machine => new[] { machine.HostName, machine.Name }))
            facts.Handles.Add("machine", name);
        foreach (var expert in facts.Experts)
            facts.Handles.Add("model", [expert.Name, expert.Id, .. expert.Aliases ?? []]);
        facts._days = (await facts.ListAsync("limit=200", stop)).Days;
        return facts;
    }

    public Task<WaitReport> WhyAsync(Period period, CancellationToken stop) => WhyAsync(period.Query, stop);

    public async Task<string> CausesAsync(Period period, CancellationToken stop)
    {
        var report = LastReport = await WhyAsync(period, stop);
        // A cause may name a model that is gone.
        if (report.Causes.Count > 0)
            await ListAsync($"limit=1000&order=slowest&{period.Query}", stop);
        return Invariant($"{report.Requests} requests took {report.Seconds:0.##} s in all.\n{CausesOf(report)}");
    }

    public async Task<string> RequestAsync(string id, CancellationToken stop)
    {
        var report = await WhyAsync($"id={Uri.EscapeDataString(id)}", stop);
        Learn(report.Request!);
        var why = string.Concat(report.Request!.Why?.Select(reason => $"{Handles.Hide(reason)}\n") ?? []);
        return $"{Describe(report.Request)}\n{why}{CausesOf(report)}";
    }

    public async Task<string> RequestsAsync(Period? period, bool isNewest, CancellationToken stop)
    {
        var order = isNewest ? "newest" : "slowest";
        var list = await ListAsync($"limit={MaxRequests}&order={order}&{period?.Query}", stop);
        return $"{list.Total} requests. The {order}:\n{Lines(list.Requests, Describe)}";
    }

    public string Usage(Period period)
    {
        var (first, last) = (DateOnly.FromDateTime(period.Since.Date), DateOnly.FromDateTime(period.Until.AddTicks(-1).Date));
        var days = _days.Where(use => use.Day >= first && use.Day <= last).ToList();
        var keys = days.GroupBy(use => use.Key).OrderByDescending(key => key.Sum(use => use.PromptTokens + use.CompletionTokens));
        return $"Whole days, in all: {Sum(days)}\n{Lines(keys, key => $"{KeyOf(key.Key)}: {Sum([.. key])}")}\n"
            + Lines(days.GroupBy(use => use.Day), day => Invariant($"{day.Key:yyyy-MM-dd}: {Sum([.. day])}"));

        static string Sum(List<DayUse> uses) => $"{uses.Sum(u => u.Requests)} requests, {uses.Sum(u => u.PromptTokens)} prompt tokens "
            + $"({uses.Sum(u => u.CachedTokens)} cached), {uses.Sum(u => u.CompletionTokens)} answer tokens";
    }

    /// <summary>Those that the question or a result has named come first.</summary>
    public string Machines()
    {
        // The workers of one computer are one machine to people.
        var machines = _machines.Machines.GroupBy(m => m.HostName ?? m.Name).OrderByDescending(m => Handles.IsUsed(m.Key)).ToList();
        var models = Experts.Where(e => e is { Model: not null, ReplicaOf: null }).OrderByDescending(e => (Handles.IsUsed(e.Id), e.Loaded));
        return $"{machines.Count + _machines.Total - _machines.Machines.Count} machines:\n"
            + Lines(machines, m => $"{Handles.Of("machine", m.Key)}: {m.First().State}, {m.Sum(worker => worker.Sessions)} sessions")
            + $"\n{models.Count()} models:\n{Lines(models, Describe)}";
    }

    /// <summary>Without the summaries, which may quote users.</summary>
    public async Task<string> ProposalsAsync(CancellationToken stop) => Lines(
        (await mesh.GetAsync<RunList>("selfprompt/report?limit=20", stop)).Runs.OrderBy(run => run.Proposal is null),
        run => $"{Local(DateTimeOffset.FromUnixTimeSeconds(run.Begun))} task {run.Kind ?? "all"}: {run.Outcome ?? "in progress"}, "
            + (run.Proposal is null ? "no proposal" : $"proposed {run.Operation ?? "a change"} as {Handles.Of("proposal", run.Proposal[..12])}")
            + Describe("predicted", run.Promised) + Describe("measured", run.Measured));

    private async Task<WaitReport> WhyAsync(string query, CancellationToken stop) =>
        (await mesh.GetAsync($"mesh/why?{query}", stop)).Deserialize(RecordJson.Default.WaitReport)!;

    private async Task<RequestList> ListAsync(string query, CancellationToken stop)
    {
        var list = (await mesh.GetAsync($"mesh/requests?{query}", stop)).Deserialize(RecordJson.Default.RequestList)!;
        foreach (var request in list.Requests)
            Learn(request);
        foreach (var use in list.Days)
            Handles.Add("key", use.Key);
        return list;
    }

    private void Learn(RequestRecord request)
    {
        Handles.Add("model", request.Model);
        Handles.Add("key", request.Key);
        foreach (var replica in request.Replicas)
        {
            Handles.Add("model", replica.Expert, replica.Replica);
            Handles.Add("model", replica.EvictedBy);
            Handles.Add("machine", replica.HostName);
            Handles.Add("machine", replica.Machine);
            foreach (var stage in replica.Stages ?? [])
                Handles.Add("machine", stage.Machine);
        }
    }

    private string CausesOf(WaitReport report) => report.Troubles.Count == 0 ? WaitsOf(report)
        : $"{report.Troubles.Count} troubles:\n{Lines(report.Troubles, Describe, MaxCauses)}" + (report.Causes.Count == 0 ? "" : $"\n{WaitsOf(report)}");

    /// <summary>Without its text, whose names and codes may come from any machine.</summary>
    private string Describe(Trouble trouble) => $"- {trouble.Requests} requests " + trouble.Kind switch
    {
        TroubleKind.Failure => "failed",
        TroubleKind.Takeover => "were taken over by another machine",
        TroubleKind.Absence => "missed a machine that was away",
        TroubleKind.BusyProcessor => "ran while other programs kept the processor busy",
        _ => "were answered by a machine that could not reach the home",
    } + (trouble.Machine is { } machine ? $" ({Handles.Of("machine", machine)})." : ".");

    private string WaitsOf(WaitReport report) => report.Causes.Count == 0 ? "No cause of waiting was found."
        : $"{report.Causes.Count} causes:\n" + Lines(report.Causes, cause =>
            Invariant($"- {cause.Requests} requests lost {cause.LostSeconds:0.##} s. {Handles.Hide(cause.Text)} ")
            + $"{(cause.Cure.Done ? "Cured already" : "Cure")}: {Handles.Hide(cause.Cure.Text)}", MaxCauses);

    private string Describe(RequestRecord r) =>
        $"{Handles.Of("request", r.Id)} at {Local(r.At)}, {KeyOf(r.Key)}, {Handles.Of("model", r.Model)}"
        + (r.Replicas is [var first, ..] ? $" on {Handles.Of("machine", first.HostName ?? first.Machine)}" : "")
        + Invariant($", {r.Outcome}: {r.Seconds:0.##} s (queue {r.QueueSeconds:0.##} s, loading {r.LoadSeconds:0.##} s, ")
        + Invariant($"reading {r.ReadSeconds:0.##} s, writing {r.WriteSeconds:0.##} s), ")
        + $"{r.PromptTokens} prompt tokens ({r.CachedTokens} cached), {r.CompletionTokens} answer tokens"
        + (r.CacheMiss is { } miss ? $", cache miss: {miss.Reason}" : "");

    private string Describe(ListedExpert e) =>
        $"{Handles.Of("model", e.Id)} on {(e.HostName is { } host ? Handles.Of("machine", host) : "no own machine")}: {e.State}"
        + (e.Model!.ContextLength > 0 ? $", context {e.Model.ContextLength} tokens" : "")
        + (e.Model.TokensPerSecond > 0 ? Invariant($", {e.Model.TokensPerSecond:0.#} tokens/s") : "")
        + (e.Layers is { } layers ? $", {e.GpuLayers} of {layers} layers on a GPU" : "");

    private static string Describe(string what, Estimate? e) =>
        e is null ? "" : Invariant($", {what} {e.Metric} from {e.Now:0.###} {e.Unit} to {e.With:0.###} {e.Unit}");

    private string KeyOf(string? key) => key is null ? "no key" : Handles.Of("key", key);

    private string Local(DateTimeOffset time) => Invariant($"{time.ToOffset(now.Offset):yyyy-MM-dd HH:mm}");

    private static string Lines<T>(IEnumerable<T> rows, Func<T, string> describe, int max = MaxRows) =>
        string.Join('\n', rows.Take(max + 1).Select((row, i) => i < max ? describe(row) : "More are not shown.").DefaultIfEmpty("None."));

    private sealed record ExpertList(IReadOnlyList<ListedExpert> Experts);

    private sealed record MachineList(IReadOnlyList<Machine> Machines, int Total);

    private sealed record Machine(string Name, string? HostName, string State, int Sessions);

    private sealed record RunList(IReadOnlyList<Run> Runs);

    private sealed record Run(
        string? Kind, long Begun, string? Outcome, string? Operation, string? Proposal, Estimate? Promised, Estimate? Measured);
}
