using System.Diagnostics;
using System.Text;
using Mesh.Testing;
using Mesh.Testing.Manual;

namespace Mesh.EndToEnd.Tests.Manual;

/// <summary>
/// Types the examples of a page into two terminals: one for the mesh, one for everything else. They work in a folder of links to the checkout, which has nothing beside it.
/// Two things differ from a real reader's: nothing is built again, and a free port stands for 8080.
/// </summary>
internal sealed class Reader : IAsyncDisposable
{
    private const string Start = "dotnet run --project AppHost", Serve = "mesh serve", Done = "The example ended with ";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(6);

    private readonly TemporaryFolder _folder = new();
    private readonly int _port = MeshFixture.FreePort();
    private readonly string _hub;
    private readonly Process _shell;
    private AppHostProcess? _mesh;

    /// <param name="hub">The address that stands for Hugging Face.</param>
    public Reader(string hub)
    {
        _hub = hub;
        Directory.CreateDirectory(Clone);
        foreach (var entry in new DirectoryInfo(Checkout.Root).EnumerateFileSystemInfos().Where(entry => !entry.Name.StartsWith('.')))
            File.CreateSymbolicLink(Path.Combine(Clone, entry.Name), entry.FullName);
        var start = InClone("bash", "--noprofile", "--norc");
        start.RedirectStandardInput = start.RedirectStandardOutput = true;
        _shell = Process.Start(start)!;
    }

    private string Clone => Path.Combine(_folder.Path, "clone");

    /// <summary>Runs the command, which must succeed and print what the page shows. A new mesh takes the place of the one before it.</summary>
    public async Task TypeAsync(Example example)
    {
        var command = OnOwnPort(example.Command);
        var starts = command.StartsWith(Start, StringComparison.Ordinal) || command.StartsWith(Serve, StringComparison.Ordinal);
        var (code, output) = starts ? (0, await StartAsync(command)) : await RunAsync(command);
        Assert.True(code == 0, $"Exit code {code}:\n$ {command}\n{output}");
        var rest = output.AsSpan();
        foreach (var shown in OnOwnPort(example.Output ?? "").Split(["...", "\n"], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            var at = rest.IndexOf(shown, StringComparison.Ordinal);
            Assert.True(at >= 0, $"The page shows '{shown}', but:\n$ {command}\n{output}");
            rest = rest[(at + shown.Length)..];
        }
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await StopAsync();
        }
        finally
        {
            _mesh?.Dispose();
            _shell.Kill(entireProcessTree: true);
            _shell.Dispose();
            _folder.Dispose();
        }
    }

    private string OnOwnPort(string text) => text.Replace(":8080", $":{_port}");

    private async Task<string> StartAsync(string command)
    {
        await StopAsync();
        var built = command.Replace("dotnet run", "dotnet run --no-build").Replace(Serve, $"tools/mesh/bin/Debug/net11.0/{Serve}");
        _mesh = AppHostProcess.Start(InClone([.. AppHostProcess.Terminal, "bash", "-c", $"exec {built}"]));
        await _mesh.SaysAsync("Press Ctrl+C to shut down.");
        return string.Join('\n', _mesh.Lines);
    }

    private async Task StopAsync()
    {
        if (_mesh is not { Process.HasExited: false })
            return;
        await RunAsync($"kill -INT -- -{_mesh.Process.Id}");
        await _mesh.ExitAsync();
        _mesh.Dispose();
        _mesh = null;
    }

    private async Task<(int Code, string Output)> RunAsync(string command)
    {
        using var limit = new CancellationTokenSource(Limit);
        await _shell.StandardInput.WriteLineAsync($"{{ {command}\n}} </dev/null 2>&1; printf '\\n{Done}%d\\n' $?".AsMemory(), limit.Token);
        var output = new StringBuilder();
        while (await _shell.StandardOutput.ReadLineAsync(limit.Token) is { } line)
        {
            if (line.StartsWith(Done, StringComparison.Ordinal))
                return (int.Parse(line[Done.Length..]), output.ToString());
            output.AppendLine(line);
        }
        throw new InvalidOperationException($"The shell ended in: {command}\n{output}");
    }

    private ProcessStartInfo InClone(params string[] command) => new(command[0], command[1..])
    {
        WorkingDirectory = Clone,
        Environment =
        {
            ["Mesh__Port"] = $"{_port}",
            ["Mesh__Data"] = Path.Combine(Clone, ".mesh"),
            ["Mesh__Sidecar"] = "embedded",
            ["Mesh__Router__QuestionTimeout"] = "00:01:00",
            ["HF_HOME"] = Path.Combine(_folder.Path, "hub"),
            ["HF_ENDPOINT"] = _hub,
        },
    };
}
