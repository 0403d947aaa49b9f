using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using Mesh.EndToEnd.Tests.Pairing;
using Mesh.Testing;
using Mesh.Testing.Sidecars;
using Microsoft.Win32.SafeHandles;

namespace Mesh.EndToEnd.Tests.Household;

/// <summary>A computer with its own data folder: a port on this one, or a host of a <see cref="Bridge"/>.</summary>
internal sealed partial class HomeComputer : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly List<Running> _started = [];
    private readonly List<string> _launcher;

    /// <param name="host">From <see cref="Bridge.AddAsync"/>. Null: this computer.</param>
    public HomeComputer(string[]? host = null)
    {
        var port = host is null ? Ports.Free(1)[0] : 8080;
        _launcher = [.. host ?? ["env", $"Mesh__Port={port}"], "MESH_PASSPHRASE=a long passphrase"];
        Http = new(new SocketsHttpHandler { UseProxy = false, ConnectCallback = host is null ? null : (to, stop) => ConnectAsync(host[3], to, stop) })
        {
            BaseAddress = new($"http://127.0.0.1:{port}"),
            Timeout = Running.Limit,
        };
    }

    /// <summary>Its connections begin on that computer.</summary>
    public HttpClient Http { get; }

    public string Data => _folder.Path;

    /// <summary>What starts <c>mesh</c>.</summary>
    public string[] Program { get; init; } = Running.Tool;

    /// <param name="variables">As NAME=VALUE, for the programs that start from now on.</param>
    public void Set(params string[] variables) => _launcher.AddRange(variables);

    public Running Start(params string[] words)
    {
        _started.Add(new([.. _launcher, .. Program, .. words], Data));
        return _started[^1];
    }

    public Task<string> RunAsync(params string[] words) => RunAsync(0, words);

    public Task<string> RunAsync(int code, params string[] words) => Running.ToEndAsync([.. _launcher, .. Program, .. words], Data, code);

    public async Task DecideAsync(params string[] operation)
    {
        var id = Regex.Match(await RunAsync(["propose", .. operation, "--reason", "for a test", "--as", "ada", "--wait", "false"]), "[0-9a-f]{64}").Value;
        await RunAsync("approve", id, "--as", "ben", "--yes");
        await RunAsync("approve", id, "--as", "cleo", "--yes");
        await RunAsync("show", id, "--wait");
    }

    /// <returns>The status, "alone" or "mesh", and the body.</returns>
    public async Task<string> AskAsync(string path, object? body = null)
    {
        try
        {
            using var response = await (body is null ? Http.GetAsync(path) : Http.PostAsJsonAsync(path, body));
            return $"{(int)response.StatusCode} {(response.Headers.Contains("x-mesh-alone") ? "alone" : "mesh")} {await response.Content.ReadAsStringAsync()}";
        }
        catch (HttpRequestException fault)
        {
            return fault.Message;
        }
    }

    public Task<string> ChatAsync(string model, string path = "/v1/chat/completions") => AskAsync(path, new
    {
        model,
        messages = new[] { new { role = "user", content = "What is 17 + 25?" } },
        temperature = 0,
        max_tokens = 30,
        stream = false,
    });

    public Task AnswersAsync(string model, string pattern) => MatchesAsync(() => ChatAsync(model), pattern);

    public Task ListsAsync(string pattern) => MatchesAsync(() => AskAsync("/v1/models"), pattern);

    /// <summary>Runs a command that only asks, until it prints the pattern.</summary>
    public Task PrintsAsync(string pattern, params string[] words) => MatchesAsync(() => RunAsync(words), pattern);

    public async ValueTask DisposeAsync()
    {
        foreach (var program in _started)
            await program.DisposeAsync();
        await RunAsync("down");   // what `mesh run` has started
        Http.Dispose();
        _folder.Dispose();
    }

    private Task MatchesAsync(Func<Task<string>> ask, string pattern)
    {
        var seen = "";
        return Eventually.HoldsAsync(
            async () => Regex.IsMatch(seen = await ask(), pattern), pattern, Running.Limit, () => $"{seen} {_started.LastOrDefault()?.Said}");
    }

    /// <summary>A socket stays in the namespace of the thread that made it.</summary>
    private static async ValueTask<Stream> ConnectAsync(string host, SocketsHttpConnectionContext to, CancellationToken cancellationToken)
    {
        var socket = await Task.Factory.StartNew(() =>
        {
            using SafeFileHandle own = File.OpenHandle("/proc/thread-self/ns/net"), other = File.OpenHandle($"/run/netns/{host}");
            Assert.Equal(0, SetNamespace(other, 0));
            var made = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            Assert.Equal(0, SetNamespace(own, 0));
            return made;
        }, cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await socket.ConnectAsync(IPAddress.Parse(to.DnsEndPoint.Host), to.DnsEndPoint.Port, cancellationToken);
        return new NetworkStream(socket, ownsSocket: true);
    }

    [LibraryImport("libc", EntryPoint = "setns")]
    private static partial int SetNamespace(SafeFileHandle file, int type);
}
