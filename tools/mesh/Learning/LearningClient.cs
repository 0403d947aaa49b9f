using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Mesh.Learning.Evaluation;
using Mesh.Tool.Client;

namespace Mesh.Tool.Learning;

/// <summary>A router's routes under <c>mesh/learning</c>. An answer comes with its JSON, for <c>--json</c>.</summary>
internal sealed class LearningClient : IDisposable
{
    private const string Feedback = "mesh/learning/feedback";

    /// <summary>An evaluation takes a core for seconds, and a router gives the swarm a minute to forget.</summary>
    private static readonly TimeSpan Longer = TimeSpan.FromMinutes(3);

    private readonly GovernanceClient _router;

    public LearningClient(MeshOptions mesh, ParseResult arguments)
    {
        _router = mesh.Open(arguments);
        _router.Service = "learning";
    }

    public async Task<(LearningStatus Status, string Json)> StatusAsync(CancellationToken cancellationToken) =>
        Read(await _router.GetAsync("mesh/learning", cancellationToken), LearningJson.Default.LearningStatus);

    /// <param name="leftOut">What a candidate would not learn from; null for no candidate.</param>
    public async Task<(TrafficEvaluation Evaluation, string Json)> EvaluateAsync(FeedbackChoice? leftOut, CancellationToken cancellationToken) =>
        Read(await _router.GetAsync("mesh/learning/evaluation" + leftOut?.Query, cancellationToken, Longer), LearningJson.Default.TrafficEvaluation);

    /// <summary>A JSON object for each lesson, oldest first.</summary>
    public async Task<string[]> ExportAsync(FeedbackChoice choice, CancellationToken cancellationToken) =>
        (await _router.GetTextAsync(Feedback + choice.Query, cancellationToken)).Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>A JSON object for each piece of feedback as it was sent to this router, oldest first.</summary>
    public async Task<string[]> ExportTextsAsync(FeedbackChoice choice, CancellationToken cancellationToken) =>
        (await _router.GetTextAsync("mesh/feedback" + choice.Query, cancellationToken)).Split('\n', StringSplitOptions.RemoveEmptyEntries);

    public async Task<(Forgotten Forgotten, string Json)> ForgetAsync(FeedbackChoice choice, CancellationToken cancellationToken) =>
        Read(await _router.DeleteAsync(Feedback + choice.Query, cancellationToken, Longer), LearningJson.Default.Forgotten);

    public void Dispose() => _router.Dispose();

    private (T, string) Read<T>(JsonElement json, JsonTypeInfo<T> type) => (_router.Read(json, type), json.GetRawText());
}
