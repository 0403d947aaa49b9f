using System.Net;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Timing;
using Mesh.Tunnels;

namespace Mesh.Joining.Dialling;

/// <summary>The calls for the models that a gateway offers.</summary>
internal sealed partial class GatewayClient : IOfferSource
{
    private const int BufferBytes = 256 << 10;

    public async Task<Offers> OffersAsync(CancellationToken cancellationToken) =>
        await GetAsync<Offers>("offers", cancellationToken) ?? throw new JsonException("It did not list its experts.");

    public Task<OfferedFiles?> FilesAsync(ExpertId expert, CancellationToken cancellationToken) => GetAsync<OfferedFiles>($"offers/{expert}", cancellationToken);

    public async Task<ReplicaStanding[]> StandingAsync(CancellationToken cancellationToken) => await GetAsync<ReplicaStanding[]>("standing", cancellationToken) ?? [];

    public async Task DownloadAsync(ExpertId expert, int file, long from, long to, Func<ReadOnlyMemory<byte>, ValueTask> take, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(Patience, _clock, cancellationToken);
        using var request = new HttpRequestMessage(HttpMethod.Get, $"offers/{expert}/{file}") { Headers = { Range = new(from, to - 1) } };
        using var response = await TryAsync(token => _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, token), deadline.Token, cancellationToken);
        if (response.StatusCode != HttpStatusCode.PartialContent || response.Content.Headers.ContentRange?.From != from)
            throw new HttpRequestException($"{Address} does not send the files of '{expert}' (status {(int)response.StatusCode}).");
        try
        {
            var (body, buffer) = (await response.Content.ReadAsStreamAsync(deadline.Token), new byte[BufferBytes]);
            for (int read; from < to; from += read)
            {
                deadline.Set(Patience);
                read = await body.ReadAtLeastAsync(buffer.AsMemory(0, (int)Math.Min(buffer.Length, to - from)), 1, cancellationToken: deadline.Token);
                await take(buffer.AsMemory(0, read));
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new HttpRequestException($"{Address} has stopped sending.");
        }
    }

    private async Task<T?> GetAsync<T>(string path, CancellationToken cancellationToken) =>
        (await SendAsync(HttpMethod.Get, path, null, cancellationToken)).Deserialize<T>(JsonSerializerOptions.Web);
}
