using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Features.Apps;
using Mesh.Serving.Answers;

namespace Mesh.Features.Labels;

/// <summary>Has governance write down that an override is used: of all routers one can do that, once.</summary>
public sealed class OverrideService(MeshApps apps, TimeProvider time)
{
    private const int MaxBytes = 64 << 10;
    private const string Parameter = "mesh.override";
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    /// <param name="id">Of the override's entry.</param>
    /// <param name="hash">The quarantined value's.</param>
    /// <param name="completion">The id of the answer; the ledger gets its hash, for it opens kept responses.</param>
    /// <exception cref="ApiException">400: there is none of this value that can be used. 503: governance does not answer.</exception>
    public async Task<UsedOverride> UseAsync(string id, string hash, string completion, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(Limit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            var answer = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(completion)));
            using var request = new HttpRequestMessage(HttpMethod.Post, $"{MeshApp.Governance.Address}/labels/overrides/use")
            {
                Content = JsonContent.Create(new { id, hash, answer }),
            };
            using var response = await apps.Client.SendAsync(request, either.Token);
            await response.Content.LoadIntoBufferAsync(MaxBytes, either.Token);
            if ((int)response.StatusCode >= 500 || await SidecarError.IsAsync(response, either.Token))
                throw MeshApp.Governance.Away();
            using var body = JsonDocument.Parse(await response.Content.ReadAsByteArrayAsync(either.Token));
            return response.IsSuccessStatusCode
                ? new(id, Text(body, "member"), Text(body, "reason"))
                : throw ApiErrors.Invalid(Parameter, $"Invalid '{Parameter}': {Text(body, "detail")}", "override_refused");
        }
        catch (Exception fault) when (fault is HttpRequestException or JsonException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            throw MeshApp.Governance.Away();
        }
    }

    private static string Text(JsonDocument body, string name) =>
        body.RootElement is { ValueKind: JsonValueKind.Object } answer && answer.TryGetProperty(name, out var text) && text.ValueKind == JsonValueKind.String
            ? text.GetString()!
            : throw new JsonException($"It has no '{name}'.");
}
