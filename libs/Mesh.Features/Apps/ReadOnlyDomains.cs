using System.Text.Json;
using Mesh.Contracts.Timing;

namespace Mesh.Features.Apps;

/// <summary>The domains that a rejection has made read-only. They are no part of the configuration, so a router asks governance.</summary>
public class ReadOnlyDomains(MeshApps apps, TimeProvider time)
{
    public virtual async Task<string[]> ListAsync(CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(TimeSpan.FromSeconds(10), time, cancellationToken);
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"{MeshApp.Governance.Address}/governance/read-only");
            using var response = await apps.Client.SendAsync(request, deadline.Token);
            return await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<string[]>(deadline.Token) ?? [];
        }
        catch (Exception fault) when (fault is HttpRequestException or IOException or JsonException || deadline.HasPassed)
        {
            throw MeshApp.Governance.Away();
        }
    }
}
