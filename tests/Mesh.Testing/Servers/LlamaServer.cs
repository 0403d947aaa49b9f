using Mesh.Testing.Sidecars;

namespace Mesh.Testing.Servers;

/// <summary>llama.cpp's own server, which says what the right answer is.</summary>
public sealed class LlamaServer : IAsyncDisposable
{
    private const string Program = "bin/llama-server";
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(6);

    /// <param name="model">Null starts a router.</param>
    public LlamaServer(string? model, params string[] options)
    {
        var port = Ports.Free(1)[0];
        string[] file = model is null ? [] : ["-m", model];
        Process = new(TestData.Need(Program), [.. file, "--host", "127.0.0.1", "--port", $"{port}", "-t", "1", .. options], Checkout.Root, [], comesBack: false);
        Client = new() { BaseAddress = new($"http://127.0.0.1:{port}"), Timeout = Timeout };
    }

    public HttpClient Client { get; }

    public Uri Url => Client.BaseAddress!;

    public ChildProcess Process { get; }

    public static void SkipIfMissing() => TestData.Need(Program);

    public Task ReadyAsync() => Eventually.AnswersAsync(
        async () => Process.ExitCode is null ? (await Client.GetAsync("/health")).IsSuccessStatusCode : throw new InvalidOperationException(string.Join('\n', Process.Lines)),
        "llama-server is ready", Timeout);

    public ValueTask DisposeAsync()
    {
        Client.Dispose();
        return Process.DisposeAsync();
    }
}
