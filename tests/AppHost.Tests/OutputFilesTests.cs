using AppHost.Terminal;

namespace AppHost.Tests;

public sealed class OutputFilesTests : IDisposable
{
    private const string Stamp = "12 2026-01-02T03:04:05.678Z ";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private readonly OutputFiles _files;

    public OutputFilesTests() => _files = new(_folder.FullName);

    public void Dispose()
    {
        _files.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public void Each_line_comes_once_when_it_is_whole()
    {
        Start("a", "router-x");
        Append("a_out", $"{Stamp}first\r\n{Stamp}sec");
        Append("a_err", $"{Stamp}fault\n");
        Assert.Equal(["router-x: fault", "router-x: first"], Read().Order());
        Append("a_out", "ond\n");
        Assert.Equal(["router-x: second"], Read());
        Assert.Empty(Read());
    }

    [Fact]
    public void Lines_wait_until_their_resource_is_known_and_wanted()
    {
        Start("b", "dapr-x");
        Append("b_out", $"{Stamp}of a sidecar\n");
        Append("a_out", $"{Stamp}early\n");
        Assert.Empty(Read());
        Start("a", "router-x");
        Assert.Equal(["router-x: early"], Read());
    }

    [Fact]
    public void The_last_lines_of_a_process_come_though_its_file_is_deleted()
    {
        Start("a", "router-x");
        Append("a_out", "");
        Assert.Empty(Read());
        Append("a_out", $"{Stamp}last\n");
        File.Delete(Path.Combine(_folder.FullName, "a_out"));
        Assert.Equal(["router-x: last"], Read());
    }

    private void Start(string id, string resource) =>
        Append($"resource-executable-{id}.log", $$"""info Starting process... {"Executable": "/{{resource}}", "Reconciliation": 7}""" + "\n");

    private void Append(string file, string text) => File.AppendAllText(Path.Combine(_folder.FullName, file), text);

    private string[] Read()
    {
        _files.Discover(resource => resource.StartsWith("router", StringComparison.Ordinal));
        return [.. _files.ReadNew().Select(line => $"{line.Resource}: {line.Line}")];
    }
}
