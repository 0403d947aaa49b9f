using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace Pictures;

/// <summary>A data folder, a port, and the programs that use them.</summary>
internal sealed class Computer : IAsyncDisposable
{
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);
    private static readonly string Tool = Path.Combine(Checkout.Root, "tools/mesh/bin/Debug/net11.0/mesh");

    private readonly string _folder = Directory.CreateTempSubdirectory().FullName;
    private readonly Dictionary<string, string> _variables;
    private ChildProcess? _service;

    /// <param name="budget">Bytes for models. 0: the default.</param>
    public Computer(long budget)
    {
        var port = Ports.Free(1)[0];
        Http = new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new($"http://127.0.0.1:{port}"), Timeout = Limit };
        _variables = new()
        {
            ["Mesh__Data"] = Path.Combine(_folder, "data"),
            ["Mesh__Port"] = $"{port}",
            ["Mesh__Sidecar"] = "embedded",
            ["Mesh__Worker__MemoryBudget"] = $"{budget}",
            ["Mesh__Inference__MaxContext"] = "2048",
            ["HF_HUB_OFFLINE"] = "1",
        };
    }

    public HttpClient Http { get; }

    public string Said => string.Join('\n', _service?.Lines ?? []);

    /// <summary>Starts a <c>mesh</c> command that keeps running.</summary>
    public void Start(params string[] words) => _service = Launch(Tool, words);

    public void StartAppHost() => _service = Launch("dotnet", [Path.Combine(Checkout.Root, "AppHost/bin/Debug/net11.0/AppHost.dll")]);

    /// <summary>Writes a catalogue for <c>mesh serve</c>, in which each model has its own copy of the file and so shares no weights.</summary>
    public string Catalogue(string model, params string[] names)
    {
        var experts = names.Select(name => new { name, path = new FileInfo(model).CopyTo(Path.Combine(_folder, $"{name}.gguf")).FullName });
        var file = Path.Combine(_folder, "models.json");
        File.WriteAllText(file, JsonSerializer.Serialize(new { experts }));
        return file;
    }

    /// <returns>What the <c>mesh</c> command printed.</returns>
    public async Task<string> RunAsync(params string[] words)
    {
        await using var command = Launch(Tool, words);
        await Eventually.HoldsAsync(() => command.ExitCode is not null, $"mesh {words[0]} ends", Limit);
        var said = string.Join('\n', command.Lines);
        return command.ExitCode == 0 ? said : throw new InvalidOperationException($"mesh {words[0]} ended with {command.ExitCode}: {said}");
    }

    public async Task<string> SaysAsync(string pattern)
    {
        await UntilAsync(() => Task.FromResult(Regex.IsMatch(Said, pattern)), $"it says {pattern}");
        return Regex.Match(Said, pattern).Value;
    }

    public Task ShowsAsync(string path, string what, Func<JsonElement, bool> holds) =>
        UntilAsync(async () => holds(await Http.GetFromJsonAsync<JsonElement>(path)), what);

    public async Task<JsonElement> ChatAsync(string model, string question, int tokens, string? system = null, string? key = null)
    {
        object[] messages = [.. system is null ? [] : new[] { new { role = "system", content = system } }, new { role = "user", content = question }];
        return JsonElement.Parse(await PostAsync("/v1/chat/completions", new { model, messages, max_tokens = tokens, temperature = 0 }, key));
    }

    public async Task<string> PostAsync(string path, object body, string? key = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, path) { Content = JsonContent.Create(body) };
        request.Headers.Authorization = key is null ? null : new("Bearer", key);
        using var response = await Http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        return response.IsSuccessStatusCode ? text : throw new HttpRequestException($"{path}: {text}");
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await (_service?.DisposeAsync() ?? default);
    }

    /// <summary>The wait fails as soon as the service has ended.</summary>
    public Task UntilAsync(Func<Task<bool>> holds, string what) => Eventually.HoldsAsync(
        () => _service?.ExitCode is { } code ? throw new InvalidOperationException($"It ended with {code} before {what}.") : holds(),
        what, Limit, notYet: fault => fault is HttpRequestException, pause: TimeSpan.FromMilliseconds(250));

    private ChildProcess Launch(string program, string[] words) => new(program, words, _folder, _variables, comesBack: false);
}
