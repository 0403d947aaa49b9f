using System.Globalization;
using Mesh.EndToEnd.Tests.Halting;
using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace Mesh.EndToEnd.Tests.Serve;

/// <summary><c>mesh serve</c> as a service manager runs it: it is started again whenever it ends. Only Linux shows its children.</summary>
internal sealed class ServeProcess(string[] words, bool comesBack = true, Dictionary<string, string>? variables = null) : IAsyncDisposable
{
    private const string GrpcLine = "gRPC:";

    public ChildProcess Parent { get; } = new(Path.ChangeExtension(MeshTool.Program, null), ["serve", .. words], Path.GetTempPath(), variables ?? [], comesBack);

    /// <summary>Of its newest start.</summary>
    public Uri Grpc => new($"http://{Parent.Lines.Last(line => line.Contains(GrpcLine, StringComparison.Ordinal)).Split(GrpcLine)[1].Trim()}");

    /// <summary>The processes with the models.</summary>
    public int[] Children =>
    [
        .. from task in Try(() => Directory.GetDirectories($"/proc/{Parent.Id}/task")) ?? []
           from child in (Try(() => File.ReadAllText($"{task}/children")) ?? "").Split(' ', StringSplitOptions.RemoveEmptyEntries)
           where Try(() => File.ReadAllText($"/proc/{child}/cmdline"))?.Contains("serve-models", StringComparison.Ordinal) is true
           select int.Parse(child, CultureInfo.InvariantCulture),
    ];

    /// <summary>False also for a process that has ended and that nobody has reaped.</summary>
    public static bool IsAlive(int pid) => Try(() => File.ReadAllText($"/proc/{pid}/cmdline")) is { Length: > 0 };

    /// <summary>The process that runs one of AppHost's resources here; null while there is none.</summary>
    public int? PidOf(string resource) => resource == "worker-1" ? Children.Cast<int?>().FirstOrDefault() : Try<int?>(() => IsAlive(Parent.Id) ? Parent.Id : null);

    public Task UpAsync(string resource, HttpClient router, TimeSpan limit) => Eventually.AnswersAsync(async () =>
    {
        using var answer = await router.GetAsync(resource is "governance" or "selfprompt" ? $"/{resource}/status" : "/health");
        return answer.IsSuccessStatusCode;
    }, $"{resource} is up", limit);

    public Task SaysAsync(string text) =>
        Eventually.HoldsAsync(() => Task.FromResult(Parent.Lines.Any(line => line.Contains(text, StringComparison.Ordinal))), $"it says '{text}'", MeshRun.Limit, () => Said);

    public string Said => string.Join('\n', Parent.Lines);

    /// <returns>The exit code of one that does not come back.</returns>
    public async Task<int> ExitAsync()
    {
        await Eventually.HoldsAsync(() => Task.FromResult(Parent.ExitCode is not null), "it ends", MeshRun.Limit, () => Said);
        return Parent.ExitCode!.Value;
    }

    public ValueTask DisposeAsync() => Parent.DisposeAsync();

    /// <summary>A process may end, or be replaced, at any moment.</summary>
    private static T? Try<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception fault) when (fault is IOException or InvalidOperationException)
        {
            return default;
        }
    }
}
