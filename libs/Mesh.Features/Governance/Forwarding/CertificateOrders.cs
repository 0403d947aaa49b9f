using Mesh.Features.Apps;
using Mesh.Governance.Http.Certificates;

namespace Mesh.Features.Governance.Forwarding;

/// <summary>Has governance sign this router's certificate.</summary>
public static class CertificateOrders
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    public static CertificateOffice By(MeshApps apps, TimeProvider time) => async (note, cancellationToken) =>
    {
        using var deadline = new CancellationTokenSource(Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{MeshApp.Governance.Address}/governance/certificates") { Content = new StringContent(note) };
        try
        {
            using var response = await apps.Client.SendAsync(request, either.Token);
            return (response.StatusCode, await response.Content.ReadAsStringAsync(either.Token));
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new TimeoutException($"Governance did not answer within {Timeout.TotalSeconds} s.");
        }
    };
}
