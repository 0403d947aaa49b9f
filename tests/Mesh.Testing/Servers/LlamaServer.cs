using Mesh.Testing.Sidecars;
using Xunit;

namespace Mesh.Testing.Servers;

/// <summary>llama.cpp's own server, which says what the right answer is.</summary>
public sealed class LlamaServer : IAsyncDisposable
{
    private static readonly string Program = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".peer", "run");
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(6);

    /// <param name="model">Null starts a router.</param>
    public LlamaServer(string? model, params string[] options)
    {
        SkipIfMissing();
        var port = Ports.Free(1)[0];
        string[] file = model is null ? [] : ["-m", model];
        Process = new(Program, ["llama-server", .. file, "--host", "127.0.0.1", "--port", $"{port}", "-t", "1", .. options], Checkout.Root, [], comesBack: false);
        Client = new() { BaseAddress = new($"http://127.0.0.1:{port}"), Timeout = Timeout };
    }

    public HttpClient Client { get; }

    public Uri Url => Client.BaseAddress!;

    public ChildProcess Process { get; }

    public static void SkipIfMissing() => Skip.IfNot(File.Exists(Program), "llama-server is not installed: ../shared/peer/install does that.");

    public Task ReadyAsync() => Eventually.AnswersAsync(
        async () => Process.ExitCode is null ? (await Client.GetAsync("/health")).IsSuccessStatusCode : throw new InvalidOperationException(string.Join('\n', Process.Lines)),
        "llama-server is ready", Timeout);

    public ValueTask DisposeAsync()
    {
        Client.Dispose();
        return Process.DisposeAsync();
    }
}
