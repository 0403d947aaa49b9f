using System.Net;
using System.Text.Json;
using Governance.Workflows.Nodes;
using Mesh.Contracts.Timing;
using Mesh.Governance.Acts;
using Mesh.Governance.Checks;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http;
using Mesh.Governance.Operations;

namespace Governance.Workflows.Checks;

/// <summary>Has a router try an operation. It is one long call, because a fleet's address leads to another replica each time.</summary>
internal sealed class CheckClient(MeshNodes nodes, IMeshNode node, IHttpClientFactory clients, TimeProvider time)
{
    /// <summary>A router tells its progress every second.</summary>
    private static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Asks one router after the other, until one has a result.</summary>
    /// <param name="onProgress">False ends the run: nobody needs its result any more.</param>
    public async Task<CheckReport> RunAsync(
        Operation operation, MeshConfiguration configuration, Func<CheckReport, bool> onProgress, CancellationToken cancellationToken)
    {
        CheckReport? result = null;
        foreach (var router in nodes.RouterUrls)
        {
            var request = new CheckRequest(configuration.Mesh, node.Name, operation, configuration.Version, time.GetUtcNow().ToUnixTimeSeconds());
            result = await AskAsync(router, node.Sign(SignedAct.TextOf(request))!.ToString(), onProgress, cancellationToken);
            if (result.Status != CheckStatus.Unavailable)
                return result;
        }
        return result ?? Unavailable("No router has an address.");
    }

    private async Task<CheckReport> AskAsync(Uri router, string note, Func<CheckReport, bool> onProgress, CancellationToken cancellationToken)
    {
        using var silence = new Deadline(SilenceTimeout, time, cancellationToken);
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{router.AbsoluteUri.TrimEnd('/')}/{CheckRequest.Path}");
        request.Content = new StringContent(note);
        try
        {
            using var response = await clients.CreateClient(MeshNodes.Client).SendAsync(request, HttpCompletionOption.ResponseHeadersRead, silence.Token);
            if (!response.IsSuccessStatusCode)
                return Unavailable($"The router answered with status {(int)response.StatusCode}.");
            var lines = await response.Content.ReadAsStreamAsync(silence.Token);
            await foreach (var report in JsonSerializer.DeserializeAsyncEnumerable(lines, CheckJson.Default.CheckReport, true, silence.Token))
            {
                if (report is not { Status: CheckStatus.Running })
                    return report ?? Unavailable("The router's answer is invalid.");
                if (!onProgress(report))
                    return Unavailable("The checks were stopped.");
                silence.Set(SilenceTimeout);
            }
            return Unavailable("The router stopped before it had a result.");
        }
        catch (Exception fault) when (fault is HttpRequestException or IOException or JsonException || silence.HasPassed)
        {
            return Unavailable("The router did not answer.");
        }
    }

    private static CheckReport Unavailable(string why) => CheckReport.Without(CheckStatus.Unavailable, $"It could not be checked. {why}");
}
