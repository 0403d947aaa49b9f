using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace Mesh.EndToEnd.Tests;

/// <summary>llama.cpp's own server, which says what the right answer is.</summary>
internal sealed class LlamaServer : IAsyncDisposable
{
    private static readonly string Program = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".peer", "run");

    private readonly ChildProcess _process;

    public LlamaServer(string model, params string[] options)
    {
        SkipIfMissing();
        var port = MeshFixture.FreePort();
        _process = new(Program, ["llama-server", "-m", model, "--host", "127.0.0.1", "--port", $"{port}", "-t", "1", .. options], Checkout.Root, [], comesBack: false);
        Client = new() { BaseAddress = new($"http://127.0.0.1:{port}"), Timeout = MeshRun.Limit };
    }

    public HttpClient Client { get; }

    public static void SkipIfMissing() => Skip.IfNot(File.Exists(Program), "llama-server is not installed: ../shared/peer/install does that.");

    public Task ReadyAsync() => Eventually.AnswersAsync(
        async () => _process.ExitCode is null ? (await Client.GetAsync("/health")).IsSuccessStatusCode : throw new InvalidOperationException(string.Join('\n', _process.Lines)),
        "llama-server is ready", MeshRun.Limit);

    public ValueTask DisposeAsync()
    {
        Client.Dispose();
        return _process.DisposeAsync();
    }
}
