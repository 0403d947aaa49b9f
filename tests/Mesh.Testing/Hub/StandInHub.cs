using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Mesh.Testing.Hub;

/// <summary>
/// A hub on loopback that answers as the public one is documented to: it lists repositories, describes files by HEAD, and sends whoever wants their bytes to a store
/// on another port.
/// </summary>
public sealed class StandInHub : IAsyncDisposable
{
    private const string Commit = "0123456789abcdef0123456789abcdef01234567";

    private readonly WebApplication _hub;
    private readonly FileStore _store;
    private readonly ConcurrentDictionary<string, ConcurrentDictionary<string, byte[]>> _repositories = new();
    private readonly ConcurrentDictionary<string, string> _revisions = new();

    private StandInHub(WebApplication hub, FileStore store) => (_hub, _store) = (hub, store);

    public string Url => _hub.Urls.Single();

    /// <summary>People must show this token to read files, as those of a repository with terms.</summary>
    public string? Token { get; set; }

    /// <summary>What the main branch is.</summary>
    public string Main { get; set; } = Commit;

    public ConcurrentQueue<SeenRequest> Requests { get; } = new();

    /// <summary>For the next requests to the hub itself, one each.</summary>
    public ConcurrentQueue<Trouble> Troubles { get; } = new();

    /// <summary>A repository's <c>gguf</c>, <c>tags</c>, <c>gated</c> and <c>downloads</c>, as JSON.</summary>
    public ConcurrentDictionary<string, string> Facts { get; } = new();

    /// <summary>Sizes that are told in place of the true ones, by the file's path, so that no test needs gigabytes.</summary>
    public ConcurrentDictionary<string, long> ToldSizes { get; } = new();

    /// <summary>Each answer about a repository waits for this. It gets the repository's name.</summary>
    public Func<string, CancellationToken, Task> BeforeListing { get; set; } = (_, _) => Task.CompletedTask;

    public FileStore Store => _store;

    /// <summary>It sends every file itself.</summary>
    public bool IsMirror { get; set; }

    public static async Task<StandInHub> StartAsync()
    {
        var app = Build();
        var hub = new StandInHub(app, await FileStore.StartAsync());
        app.MapGet("/api/models", hub.Search);
        app.MapGet("/api/models/{owner}/{name}/revision/{revision}", hub.ListAsync);
        app.MapMethods("/{owner}/{name}/resolve/{commit}/{**file}", ["GET", "HEAD"], hub.Resolve);
        app.MapMethods("/api/resolve-cache/{owner}/{name}/{**file}", ["GET", "HEAD"], hub.SendSmall);
        await app.StartAsync();
        return hub;
    }

    /// <returns>The file's SHA-256.</returns>
    public string Add(string repository, string file, byte[] bytes)
    {
        _repositories.GetOrAdd(repository, _ => new())[file] = bytes;
        return _store.Add(bytes);
    }

    /// <summary>A file of random bytes, always the same for a seed.</summary>
    public string Add(string repository, string file, int bytes, int seed = 1)
    {
        var content = new byte[bytes];
        new Random(seed).NextBytes(content);
        return Add(repository, file, content);
    }

    public void Remove(string repository, string file) => _repositories[repository].TryRemove(file, out _);

    /// <summary>A branch, tag or commit besides the main branch, with one file.</summary>
    public void AddRevision(string repository, string revision, string commit, string file, byte[] bytes)
    {
        _revisions[revision] = commit;
        Add($"{repository}@{commit}", file, bytes);
    }

    public async ValueTask DisposeAsync()
    {
        await _hub.DisposeAsync();
        await _store.DisposeAsync();
    }

    internal static WebApplication Build()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        return builder.Build();
    }

    internal static SeenRequest See(HttpRequest request) =>
        new(request.Method, request.Path, request.Headers.Authorization.FirstOrDefault(), request.Headers.Range.FirstOrDefault());

    private JsonObject FactsOf(string repository) => JsonNode.Parse(Facts.GetValueOrDefault(repository, "{}"))!.AsObject();

    /// <summary>Like the public hub's list, it tells no sizes.</summary>
    private IResult Search(HttpContext context, string search, string? filter, string? sort, int limit = 1000) =>
        Refuse(context) ?? Results.Json(_repositories.Where(one => !one.Key.Contains('@'))
            .Where(one => search.Split(' ').All(word => one.Key.Contains(word, StringComparison.OrdinalIgnoreCase)))
            .Where(one => filter is null || one.Value.Keys.Any(file => file.EndsWith($".{filter}", StringComparison.Ordinal)))
            .Select(one => new { id = one.Key, downloads = (long?)FactsOf(one.Key)["downloads"] ?? 0 })
            .OrderByDescending(one => sort == "downloads" ? one.downloads : 0).ThenBy(one => one.id, StringComparer.Ordinal).Take(limit));

    private async Task<IResult> ListAsync(HttpContext context, string owner, string name, string revision, bool blobs = false)
    {
        await BeforeListing($"{owner}/{name}", context.RequestAborted);
        if (Refuse(context) is { } refused)
            return refused;
        // Whether it is private or does not exist, strangers do not learn.
        if (!_repositories.TryGetValue($"{owner}/{name}", out var files))
            return Error(context, context.Request.Headers.Authorization.Count == 0 ? 401 : 404, "RepoNotFound");
        var sha = revision == "main" ? Main : _revisions.GetValueOrDefault(Uri.UnescapeDataString(revision));
        if (sha is null)
            return Error(context, 404, "RevisionNotFound");
        files = _repositories.GetValueOrDefault($"{owner}/{name}@{sha}", files);
        var answer = FactsOf($"{owner}/{name}");
        (answer["id"], answer["sha"]) = ($"{owner}/{name}", sha);
        answer["gated"] ??= Token is null ? false : (JsonNode)"manual";
        answer["siblings"] = new JsonArray([.. files.Keys.Order().Select(file => blobs
            ? new JsonObject { ["rfilename"] = file, ["size"] = ToldSizes.GetValueOrDefault(file, files[file].Length) }
            : new JsonObject { ["rfilename"] = file })]);
        return Results.Json(answer);
    }

    private IResult Resolve(HttpContext context, string owner, string name, string commit, string file)
    {
        if (Refuse(context) is { } refused)
            return refused;
        if (Token is not null && context.Request.Headers.Authorization != $"Bearer {Token}")
            return Error(context, context.Request.Headers.Authorization.Count == 0 ? 401 : 403, "GatedRepo");
        var files = _repositories.GetValueOrDefault($"{owner}/{name}@{commit}") ?? _repositories.GetValueOrDefault($"{owner}/{name}");
        if (files is null || !files.TryGetValue(file, out var bytes))
            return Error(context, 404, "EntryNotFound");
        context.Response.Headers["X-Repo-Commit"] = commit;
        // Small files are no links to the store.
        if (bytes.Length < 1000)
            return Results.Redirect($"/api/resolve-cache/{owner}/{name}/{file}", preserveMethod: true);
        var hash = Convert.ToHexStringLower(SHA256.HashData(bytes));
        context.Response.Headers["X-Linked-Size"] = $"{bytes.Length}";
        context.Response.Headers["X-Linked-Etag"] = $"\"{hash}\"";
        if (IsMirror)
            return Results.Bytes(bytes, enableRangeProcessing: true);
        var range = context.Request.Headers.Range is [{ } asked] ? $"&range={Uri.EscapeDataString(asked)}" : "";
        return Results.Redirect($"{_store.Url}/store/{hash}?signature=abc{range}");
    }

    private IResult SendSmall(string owner, string name, string file)
    {
        var bytes = _repositories[$"{owner}/{name}"][file];
        return Results.Bytes(bytes, entityTag: new($"\"{Convert.ToHexStringLower(SHA1.HashData(bytes))}\""), enableRangeProcessing: true);
    }

    private IResult? Refuse(HttpContext context)
    {
        Requests.Enqueue(See(context.Request));
        if (!Troubles.TryDequeue(out var trouble) || trouble.Status is not { } status)
            return null;
        if (trouble.RetryAfter is { } seconds)
            context.Response.Headers.RetryAfter = $"{seconds}";
        if (trouble.RateLimit is { } limit)
            context.Response.Headers["RateLimit"] = limit;
        return Results.StatusCode(status);
    }

    private static IResult Error(HttpContext context, int status, string code)
    {
        context.Response.Headers["X-Error-Code"] = code;
        return Results.StatusCode(status);
    }
}
