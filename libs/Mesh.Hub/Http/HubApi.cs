using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.RegularExpressions;
using Mesh.Contracts.Timing;
using Mesh.Hub.Cache;
using Mesh.Hub.Names;
using Mesh.Hub.Progress;

namespace Mesh.Hub.Http;

/// <param name="Commit">Of the revision that was asked for.</param>
/// <param name="Files">Paths of the GGUF files, with '/'.</param>
internal sealed record Listing(string Commit, IReadOnlyList<string> Files);

/// <param name="Sha256">Null: the hub does not say.</param>
internal sealed record RemoteFile(string Path, string Address, string ETag, long Bytes, string? Sha256);

internal sealed record RepositoryInfo(string? Id, string? Sha, Sibling[]? Siblings, GgufInfo? Gguf, string?[]? Tags, JsonElement? Gated);

internal sealed record Sibling(string? Rfilename, long? Size);

internal sealed record GgufInfo(string? Architecture, long? ContextLength);

/// <summary>What the hub says of its repositories and files.</summary>
internal sealed partial class HubApi(HubHttp http, HubSettings settings, TimeProvider time)
{
    private const int MostListingBytes = 32 << 20;
    public const long MostFileBytes = 1L << 41;
    private static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    /// <exception cref="HubException">It does not exist, may not be read or cannot be asked for.</exception>
    public Task<Listing> ListAsync(HubName name, Retries retries, CancellationToken cancellationToken) => TryAsync(retries, async patience =>
    {
        var (repository, revision) = (name.Repository, Uri.EscapeDataString(name.Revision ?? RepositoryFolder.Main));
        var asked = name.Revision is null ? repository : $"{repository}@{revision}";
        var answer = await ReadAsync<RepositoryInfo>($"api/models/{repository}/revision/{revision}", repository, asked, patience);
        return answer.Sha is { } commit && RepositoryFolder.IsCommit(commit)
            ? new Listing(commit, [.. (answer.Siblings ?? []).Select(s => s.Rfilename).OfType<string>().Where(HubName.IsFile)])
            : throw NoHub();
    }, cancellationToken);

    /// <summary>A person waits for it, so it is not tried again.</summary>
    public async Task<T> ReadOnceAsync<T>(string path, string asked, Deadline deadline)
    {
        using var patience = new Patience(time, deadline.Token);
        try
        {
            return await ReadAsync<T>(path, asked, asked, patience);
        }
        catch (Exception fault) when (fault is PassingException || deadline.HasPassed)
        {
            throw new HubException(HubFault.CutOff, "The hub gave no answer in time, or is busy. Try again later.", fault);
        }
    }

    private async Task<T> ReadAsync<T>(string path, string repository, string asked, Patience patience)
    {
        using var response = await SendAsync(HttpMethod.Get, path, repository, asked, patience);
        using var body = new MemoryStream();
        await CopyAsync(response, body, patience);
        try
        {
            return JsonSerializer.Deserialize<T>(body.ToArray(), Json) ?? throw NoHub();
        }
        catch (JsonException)
        {
            throw NoHub();
        }
    }

    /// <exception cref="HubException">As above.</exception>
    public Task<RemoteFile> DescribeAsync(string repository, string commit, string file, Retries retries, CancellationToken cancellationToken) =>
        TryAsync(retries, patience => DescribeAsync(repository, commit, file, patience), cancellationToken);

    /// <param name="last">The last byte that is wanted; null: the file's last.</param>
    /// <returns>That part of a file, or all of it.</returns>
    /// <exception cref="PassingException">It may work later.</exception>
    public async Task<HttpResponseMessage> OpenAsync(string repository, RemoteFile file, long from, long? last, Patience patience)
    {
        var response = await http.SendAsync(HttpMethod.Get, file.Address, from > 0 || last is not null ? new RangeHeaderValue(from, last) : null, patience);
        if (last is null || response.StatusCode != HttpStatusCode.BadRequest)
            return Accepted(response, repository, $"{repository}/{file.Path}");
        response.Dispose();
        throw new HubException(HubFault.Denied, $"The hub does not send {repository}/{file.Path} over plain HTTP: with {Sizes.Of(file.Bytes)} it is too large. " +
            $"`hf download {repository} {file.Path}` puts it into the same cache. Or take a smaller or a split model.");
    }

    /// <summary>Asks the host that has sent an earlier range, because each request to the hub counts against its rate limit.</summary>
    public Task<HttpResponseMessage> OpenRangeAsync(Uri address, long from, long last, Patience patience) =>
        http.SendAsync(HttpMethod.Get, address.AbsoluteUri, new(from, last), patience);

    public static bool IsTag(string tag) => Tag().IsMatch(tag);

    private async Task<RemoteFile> DescribeAsync(string repository, string commit, string file, Patience patience)
    {
        var address = $"{repository}/resolve/{commit}/{string.Join('/', file.Split('/').Select(Uri.EscapeDataString))}";
        using var response = await SendAsync(HttpMethod.Head, address, repository, $"{repository}/{file}", patience);
        var linked = Header(response, "X-Linked-Etag");
        var tag = Bare(linked ?? Header(response, "ETag"));
        var bytes = long.TryParse(Header(response, "X-Linked-Size"), out var size) ? size : linked is null ? response.Content.Headers.ContentLength : null;
        if (!Tag().IsMatch(tag) || bytes is null)
            throw NoHub();
        if (bytes is <= 0 or > MostFileBytes)
            throw new HubException(HubFault.Corrupt, $"{repository}/{file} has {bytes:n0} bytes, which is not a valid size for a model.");
        return new(file, address, tag, bytes.Value, Sha256().IsMatch(tag) ? tag : null);
    }

    private async Task<HttpResponseMessage> SendAsync(HttpMethod method, string path, string repository, string asked, Patience patience) =>
        Accepted(await http.SendAsync(method, path, null, patience), repository, asked);

    private HttpResponseMessage Accepted(HttpResponseMessage response, string repository, string asked)
    {
        if ((int)response.StatusCode < 400)
            return response;
        using (response)
            throw HubFaults.Of(response, repository, asked, settings, time);
    }

    private Task<T> TryAsync<T>(Retries retries, Func<Patience, Task<T>> work, CancellationToken cancellationToken) => retries.RunAsync(async () =>
    {
        using var patience = new Patience(time, cancellationToken);
        return await work(patience);
    }, () => 0, cancellationToken);

    private static async Task CopyAsync(HttpResponseMessage response, MemoryStream body, Patience patience)
    {
        var piece = new byte[1 << 16];
        await using var stream = await response.Content.ReadAsStreamAsync();
        while (await patience.WaitAsync(token => stream.ReadAsync(piece, token)) is > 0 and var read)
        {
            if (body.Length + read > MostListingBytes)
                throw new HubException(HubFault.Corrupt, "The hub lists more files than a repository can have.");
            body.Write(piece, 0, read);
        }
    }

    private HubException NoHub() =>
        new(HubFault.Corrupt, $"The server at {settings.Endpoint} does not answer like the hub. Check HF_ENDPOINT, and whether your network requires a login.");

    private static string? Header(HttpResponseMessage response, string name) =>
        response.Headers.TryGetValues(name, out var values) ? values.First() : null;

    private static string Bare(string? tag) => (tag ?? "").Replace("W/", "", StringComparison.Ordinal).Trim('"');

    // A name of a file in the cache.
    [GeneratedRegex(@"^[0-9A-Za-z][0-9A-Za-z-]{0,127}\z")]
    private static partial Regex Tag();

    [GeneratedRegex(@"^[0-9a-f]{64}\z")]
    private static partial Regex Sha256();
}
