using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Mesh.Contracts.Steps;
using Mesh.Fieldprint.Records;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Hosting;
using Mesh.Platform.Files;
using Mesh.Serving;
using Mesh.Serving.Answers;
using Mesh.Store;

namespace Mesh.Features.Audits;

/// <summary>
/// Keeps the session in which a replica failed its audit, for whoever disputes that: <c>nodes/ROUTER/breaches/EXPERT.json</c>.
/// It holds a prompt, so <c>EXPERT.user</c> names its user (format 45). One whose user is unknown goes with any user. Safe for concurrent use.
/// </summary>
public sealed partial class BreachFiles(IConfiguration configuration, IMeshNode node, ILogger<BreachFiles> log)
    : IUserData, IInferenceStage
{
    private const int MaxDrawn = 16_384;
    private const string Unknown = "";

    private readonly string _folder = Path.Combine(GovernanceOptions.DataFolder(configuration), "nodes", node.Name, "breaches");
    private readonly Lock _disk = new();

    /// <summary>The users of the newest drawn sessions that may go to the disk. Null: the user's data was deleted since.</summary>
    private readonly BoundedMap<string?> _drawn = new(MaxDrawn);

    /// <summary>The users who have asked last, by their <see cref="CacheScope.Owner"/>. A session knows only that hash.</summary>
    private readonly BoundedMap<string> _users = new(MaxDrawn);

    public string Name => "audits";

    public Task InvokeAsync(InferenceContext context, InferenceStep next)
    {
        if (context.Origin is { } origin)
            lock (_drawn)
                _users.Set($"{context.Request.CacheOwner}", origin.Caller.Id);
        return next(context);
    }

    public void OnDrawn(SessionId session, CacheScope scope)
    {
        // A machine that takes no scopes gets one without an owner, whatever the request has asked for.
        if (scope is not { Kind: CacheKind.Saved, Owner: not 0 })
            return;
        lock (_drawn)
            _drawn.Set($"{session}", _users.Values.GetValueOrDefault($"{scope.Owner}", Unknown));
    }

    /// <returns>The file. Null: the prompt must stay in memory, its user's data was deleted while the audit waited, or the file cannot be written.</returns>
    public string? Keep(SessionEvidence session)
    {
        var file = Path.Combine(_folder, $"{session.Expert}.json");
        lock (_disk)
            try
            {
                string? user;
                lock (_drawn)
                    user = _drawn.Values.GetValueOrDefault($"{session.Session}");
                if (user is null)
                    return null;
                // In this order, a crash leaves no session under another user's name.
                DurableFile.Write(UserFileOf(file), []);
                DurableFile.Write(file, session.ToJson());
                DurableFile.Write(UserFileOf(file), Encoding.UTF8.GetBytes(user));
                return file;
            }
            catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
            {
                LogNotKept(file, fault.Message);
                return null;
            }
    }

    public Task<IReadOnlyCollection<string>> ListOwnersAsync(CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyCollection<string>>(Use(() => Files().Select(UserOf).Where(user => user != Unknown).ToHashSet()));

    public async IAsyncEnumerable<JsonElement> ExportAsync(IReadOnlyList<string> ids, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (var file in Use(Files))
            if (Use(() => ids.Contains(UserOf(file)) ? File.ReadAllBytes(file) : null) is { } json)
                yield return JsonElement.Parse(json);
    }

    public Task<int> DeleteAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken) => Task.FromResult(Use(() =>
    {
        lock (_drawn)
            foreach (var session in _drawn.Values.Where(one => Goes(one.Value)).Select(one => one.Key).ToArray())
                _drawn.Set(session, null);
        var files = Array.FindAll(Files(), file => Goes(UserOf(file)));
        foreach (var file in files)
        {
            File.Delete(file);
            File.Delete(UserFileOf(file));
        }
        return files.Length;

        bool Goes(string? user) => user == Unknown || ids.Contains(user);
    }));

    private static string UserFileOf(string file) => Path.ChangeExtension(file, "user");

    private static string UserOf(string file) => File.Exists(UserFileOf(file)) ? File.ReadAllText(UserFileOf(file)) : Unknown;

    private string[] Files() => Directory.Exists(_folder) ? Directory.GetFiles(_folder, "*.json") : [];

    private T Use<T>(Func<T> work)
    {
        try
        {
            lock (_disk)
                return work();
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            throw new StateStoreException($"The sessions of failed audits cannot be used: {fault.Message}");
        }
    }

    [LoggerMessage(LogLevel.Warning, "Failed to save the session of a failed audit to {File}: {Reason}")]
    private partial void LogNotKept(string file, string reason);
}
