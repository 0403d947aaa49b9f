using System.Text.Json;
using Mesh.Contracts.Records;
using Mesh.Features.Apps;

namespace Router.Api.Protocols.Grpc;

/// <summary>Gives work of the mesh on itself to its agent.</summary>
internal sealed class AgentTaskClient(MeshApps apps, TimeProvider time)
{
    public const int MaxKindCharacters = 64;
    private const int MaxPreview = 200;
    private const int MaxAnswerBytes = 1 << 20;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(15);

    /// <summary>What the agent says of it: the beginning of its prompt, or why it does not take it.</summary>
    public async Task<SubmitSelfTaskResponse> SubmitAsync(string kind, CancellationToken cancellationToken)
    {
        var (run, refusal) = await SendAsync(
            HttpMethod.Post, "runs", JsonContent.Create(new { kind }), json => Text(json, "preview"), cancellationToken);
        return new() { Accepted = run is not null, PromptPreview = Cut(run ?? refusal) };
    }

    /// <summary>Waits for the answer. The agent's budget bounds the wait, and a caller who leaves ends the question.</summary>
    public async Task<SubmitSelfTaskResponse> AskAsync(QuestionRequest question, CancellationToken cancellationToken)
    {
        var content = JsonContent.Create(question, QuestionJson.Default.QuestionRequest);
        var (view, refusal) = await SendAsync(HttpMethod.Post, "questions", content, Read, cancellationToken);
        try
        {
            while (view is { IsOver: false })
            {
                var path = $"questions/{view.Id}?seen={view.Steps.Count}";
                (view, refusal) = await SendAsync(HttpMethod.Get, path, null, Read, cancellationToken);
            }
        }
        finally
        {
            if (view is { IsOver: false })
                await SendAsync(HttpMethod.Delete, $"questions/{view.Id}", null, Read, CancellationToken.None);
        }
        return view is not { Error: null } ? new() { PromptPreview = Cut(view?.Error ?? refusal) } : new()
        {
            Accepted = true,
            PromptPreview = Cut(question.Question),
            Answer = view.ToText((question.LocalTime ?? time.GetLocalNow()).Offset),
            Model = view.Model ?? "",
            Runs = { view.Tasks.Select(task => task.Run) },
        };

        static QuestionView? Read(JsonElement json) => json.Deserialize(QuestionJson.Default.QuestionView);
    }

    private async Task<(T? Answer, string Refusal)> SendAsync<T>(
        HttpMethod method, string path, HttpContent? content, Func<JsonElement, T?> read, CancellationToken cancellationToken)
        where T : class
    {
        using var deadline = new CancellationTokenSource(Limit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            using var request = new HttpRequestMessage(method, $"{MeshApp.SelfPrompt.Address}/selfprompt/{path}") { Content = content };
            using var response = await apps.Client.SendAsync(request, either.Token);
            await response.Content.LoadIntoBufferAsync(MaxAnswerBytes, either.Token);
            if (await SidecarError.IsAsync(response, either.Token))
                return (null, MeshApp.SelfPrompt.AwayMessage);
            var json = JsonElement.Parse(await response.Content.ReadAsByteArrayAsync(either.Token));
            return response.IsSuccessStatusCode
                ? (read(json), "")
                : (null, Text(json, "detail") is { Length: > 0 } detail ? detail : Text(json, "title"));
        }
        catch (JsonException)
        {
            return (null, "The self-improvement agent returned an invalid response.");
        }
        catch (Exception fault) when (fault is HttpRequestException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return (null, MeshApp.SelfPrompt.AwayMessage);
        }
    }

    private static string Text(JsonElement answer, string field) =>
        answer.ValueKind == JsonValueKind.Object && answer.TryGetProperty(field, out var value) && value.ValueKind == JsonValueKind.String
            ? value.GetString()! : "";

    private static string Cut(string text) =>
        text.Length <= MaxPreview ? text : text[..(char.IsHighSurrogate(text[MaxPreview - 1]) ? MaxPreview - 1 : MaxPreview)];
}
