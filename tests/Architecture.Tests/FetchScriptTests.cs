using System.Diagnostics;
using System.Formats.Tar;
using System.IO.Compression;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Mesh.Testing;

namespace Architecture.Tests;

/// <summary><c>tests/fetch</c> in an empty checkout. Python's file server stands in for the makers' hosts.</summary>
[SupportedOSPlatform("linux")]
public sealed class FetchScriptTests : IDisposable
{
    private const string Python = "/usr/bin/python3", Maker = "https://maker.example", Daprd = "#!/bin/sh\necho 1.16.0\n";

    private static readonly string[] DaprNames = ["daprd", "placement", "scheduler"];

    private readonly TemporaryFolder _root = new();
    private Process? _server;
    private string? _mirror;

    public void Dispose()
    {
        _server?.Kill();
        _server?.Dispose();
        _root.Dispose();
    }

    [SkippableFact]
    public void Each_address_of_this_checkout_names_a_commit_or_a_version() =>
        Assert.All(File.ReadLines(Path.Combine(Repository.Root, "tests", "data.txt")).Where(line => line is [not '#', ..]), line =>
            Assert.Matches(@"^\S+ (- (derived|none)|[0-9a-f]{64} (https://\S+/([0-9a-f]{40}|v\d[\d.]+)/|npm:\S+@\d[\d.]+#)\S+)$", line));

    [SkippableFact]
    public async Task A_file_is_downloaded_once_and_again_when_it_is_damaged()
    {
        Write("host/v1/a.txt", "text");
        var list = $"models/a {Sha256("text")} {Maker}/v1/a.txt";
        Assert.Contains("Getting models/a", await FetchAsync(0, list));
        Assert.DoesNotContain("Getting", await FetchAsync(0, list));

        File.WriteAllText(Fetched("models/a"), "te");
        await FetchAsync(0, list);
        Assert.Equal("text", File.ReadAllText(Fetched("models/a")));
    }

    [SkippableFact]
    public async Task A_string_is_taken_from_a_file_in_an_archive()
    {
        Write("host/pack.tgz", Archive("package/config.json", """{"template": "{{ x }}"}"""));
        await FetchAsync(0, $"t.jinja {Sha256("{{ x }}")} {Maker}/pack.tgz#package/config.json#.template");
        Assert.Equal("{{ x }}", File.ReadAllText(Fetched("t.jinja")));
    }

    [SkippableTheory, InlineData("changed.txt", "has the SHA-256"), InlineData("gone.txt", "answered 404")]
    [InlineData("good.txt#member", "lacks 'member'")]
    public async Task A_wrong_file_is_not_kept_and_the_others_are_fetched(string source, string cause)
    {
        Write("host/changed.txt", "other");
        Write("host/good.txt", "text");
        var said = await FetchAsync(1, $"bad {Sha256("text")} {Maker}/{source}\ngood {Sha256("text")} {Maker}/good.txt");
        Assert.Matches($"Not fetched: bad\\. .*{cause}", said);
        Assert.Equal([Fetched("good")], Directory.GetFiles(Fetched("")));
    }

    [SkippableFact]
    public async Task A_copy_beside_the_checkout_is_taken_if_its_checksum_is_right()
    {
        Write("shared/right", "text");
        Write("shared/own", "ours");
        Write("shared/stale", "old");
        Write("host/stale", "text");
        var said = await FetchAsync(0, $"right {Sha256("text")} {Maker}/right\nstale {Sha256("text")} {Maker}/stale\nown - none");
        Assert.Equal(["Getting stale"], Regex.Matches(said, "Getting .*").Select(line => line.Value));
        Assert.Equal(["text", "text", "ours"], ((string[])["right", "stale", "own"]).Select(name => File.ReadAllText(Fetched(name))));
    }

    [SkippableFact]
    public async Task A_derived_file_is_made_from_its_source_and_one_without_a_source_is_listed()
    {
        Write("host/s", "text");
        Write("checkout/tests/tools/derive", "#!/bin/sh\ncd artifacts/test-data && tr a-z A-Z <sources/s >\"$1\"\n");
        var said = await FetchAsync(0, $"sources/s {Sha256("text")} {Maker}/s\nloud - derived\nlost - none");
        Assert.Equal("TEXT", File.ReadAllText(Fetched("loud")));
        Assert.Contains("no public source, so their tests are skipped:\n  lost\n", said);
    }

    [SkippableFact]
    public async Task A_line_without_a_checksum_is_refused() =>
        Assert.Contains("Line 2 of tests/data.txt needs", await FetchAsync(1, $"# A comment\r\na - {Maker}/a\r\n"));

    [SkippableTheory, InlineData(true), InlineData(false)]
    public async Task Dapr_is_unpacked_only_if_it_has_its_makers_checksum(bool isWhole)
    {
        Write("home/.dapr/bin/daprd", "#!/bin/sh\necho 1.12.0\n");
        foreach (var name in DaprNames)
        {
            var processor = RuntimeInformation.OSArchitecture == System.Runtime.InteropServices.Architecture.Arm64 ? "arm64" : "amd64";
            var path = $"host/dapr/dapr/releases/download/v1.16.0/{name}_linux_{processor}.tar.gz";
            var archive = Archive(name, Daprd);
            Write(path, isWhole ? archive : archive[..^1]);
            Write($"{path}.sha256", $"{Convert.ToHexStringLower(SHA256.HashData(archive))} *{Path.GetFileName(path)}\n");
        }
        await FetchAsync(isWhole ? 0 : 1, "", "dapr");
        Assert.All(DaprNames, name => Assert.Equal(isWhole, File.Exists(Fetched($"bin/{name}"))));
    }

    [SkippableTheory]
    [InlineData("dapr", "home/.dapr/bin", "daprd placement scheduler"), InlineData("dapr", "path", "daprd placement scheduler")]
    [InlineData("llama-server", "path", "llama-server")]
    public async Task An_installed_program_is_used(string what, string folder, string programs)
    {
        foreach (var name in programs.Split(' '))
            Write($"{folder}/{name}", Daprd);
        Assert.DoesNotContain("Getting", await FetchAsync(0, "", what));
        Assert.All(programs.Split(' '), name =>
            Assert.Equal(Path.Combine(_root.Path, folder, name), new FileInfo(Fetched($"bin/{name}")).LinkTarget));
    }

    private static string Sha256(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    private static byte[] Archive(string member, string text)
    {
        using var bytes = new MemoryStream();
        using (var tar = new TarWriter(new GZipStream(bytes, CompressionLevel.Fastest)))
            tar.WriteEntry(new UstarTarEntry(TarEntryType.RegularFile, member) { DataStream = new MemoryStream(Encoding.UTF8.GetBytes(text)) });
        return bytes.ToArray();
    }

    private string Fetched(string name) => Path.Combine(_root.Path, "checkout", "artifacts", "test-data", name);

    private async Task<string> FetchAsync(int expected, string list, string what = "files")
    {
        foreach (var file in (string[])["tests/fetch", "tests/tools/downloads.py", "tests/tools/programs.py"])
            Write($"checkout/{file}", File.ReadAllText(Path.Combine(Repository.Root, file)));
        Write("checkout/tests/data.txt", list);
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var start = new ProcessStartInfo(Python, [Path.Combine(_root.Path, "checkout", "tests", "fetch"), what])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        // Neither this machine's programs nor its proxy may take part.
        start.Environment.Clear();
        start.Environment["MESH_TEST_MIRROR"] = _mirror ??= await ServeAsync(limit.Token);
        start.Environment["HOME"] = Path.Combine(_root.Path, "home");
        start.Environment["PATH"] = what == "files" ? "/usr/bin:/bin" : Path.Combine(_root.Path, "path");
        using var process = Process.Start(start)!;
        var said = string.Concat(
            await Task.WhenAll(process.StandardError.ReadToEndAsync(limit.Token), process.StandardOutput.ReadToEndAsync(limit.Token)));
        await process.WaitForExitAsync(limit.Token);
        Assert.True(process.ExitCode == expected, said);
        return said;
    }

    private async Task<string> ServeAsync(CancellationToken limit)
    {
        string[] arguments = ["-u", "-m", "http.server", "0", "--bind", "127.0.0.1", "--directory", Path.Combine(_root.Path, "host")];
        _server = Process.Start(new ProcessStartInfo(Python, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        return Regex.Match(await _server.StandardOutput.ReadLineAsync(limit) ?? "", @"http://[\d.:]+") is { Success: true } address
            ? address.Value
            : throw new InvalidOperationException(await _server.StandardError.ReadToEndAsync(limit));
    }

    private void Write(string file, string text) => Write(file, Encoding.UTF8.GetBytes(text));

    private void Write(string file, byte[] bytes)
    {
        Skip.IfNot(OperatingSystem.IsLinux() && File.Exists(Python), "The script needs Linux and Python.");
        var path = Path.Combine(_root.Path, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllBytes(path, bytes);
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }
}
