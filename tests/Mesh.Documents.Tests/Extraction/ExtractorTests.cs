using System.Diagnostics;
using Mesh.Contracts.Documents;
using Mesh.Documents.Extraction;
using Mesh.Documents.Extraction.Child;
using Mesh.Documents.Extraction.Formats;
using Mesh.Platform.Processes;
using Microsoft.Extensions.Time.Testing;
using static Mesh.Documents.Tests.Extraction.Files;

namespace Mesh.Documents.Tests.Extraction;

public sealed class ExtractorTests : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    private readonly FakeTimeProvider _time = new();
    private readonly Extractor _extractor;
    private readonly HashSet<int> _known;

    public ExtractorTests() => (_extractor, _known) = (new(_time, TestProgram.Name), [.. Children()]);

    public void Dispose() => _extractor.Dispose();

    [Fact]
    public async Task A_document_and_a_refusal_come_back_from_the_child_whole()
    {
        const string Text = "Größe,文件\n1,\"2";
        var (expected, document) = (Read("a.csv", Text), await ExtractAsync("a.csv", Encoded(Text)));
        Assert.Equal(expected.Parts(), document.Parts());
        Assert.Equal(expected.Warning!, document.Warning);
        Assert.Equal("unsupported_file", (await Assert.ThrowsAsync<DocumentException>(() => ExtractAsync("a", Zip(null, ("a", "b"))))).Code);
    }

    [Fact]
    public async Task A_child_that_cannot_start_is_not_the_fault_of_the_file_and_plain_text_needs_none()
    {
        using var extractor = new Extractor(_time, "Missing");
        Assert.Equal("text", (await extractor.ExtractAsync("a.txt", Encoded("text"), false, default)).Text);
        await Assert.ThrowsAsync<IOException>(() => extractor.ExtractAsync("a.md", Encoded("text"), false, default));
    }

    [SkippableFact]
    public async Task One_child_reads_many_files_and_ends_when_it_is_idle()
    {
        using var child = await StartAsync();
        await Assert.ThrowsAsync<DocumentException>(() => ExtractAsync("a.csv", Encoded(" ")));
        for (var i = 0; i < 10; i++)
        {
            _time.Advance(TimeSpan.FromSeconds(20));
            await ExtractAsync();
        }
        Assert.Equal([child.Id], Children().Except(_known.Except([child.Id])));
        _time.Advance(TimeSpan.FromSeconds(30));
        await child.WaitForExitAsync().WaitAsync(Deadline);
    }

    [SkippableFact]
    public async Task Background_work_yields_and_keeps_nobody_waiting()
    {
        using var child = await StartAsync(isBackground: true);
        Assert.True(child.PriorityClass is ProcessPriorityClass.BelowNormal or ProcessPriorityClass.Idle);
        await PauseAsync(child);
        using var leave = new CancellationTokenSource();
        var stuck = _extractor.ExtractAsync("a.csv", Encoded("a,b"), isBackground: true, leave.Token);
        Assert.Equal("| a | b |\n\n", (await ExtractAsync()).Text);
        await leave.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => stuck);
        await child.WaitForExitAsync().WaitAsync(Deadline);
    }

    [SkippableFact]
    public async Task A_child_has_a_heap_limit_and_none_of_the_routers_variables()
    {
        Environment.SetEnvironmentVariable("EXTRACTOR_TEST_SECRET", "secret");
        using var child = await StartAsync();
        var variables = await File.ReadAllTextAsync($"/proc/{child.Id}/environ");
        Assert.Contains("DOTNET_GCHeapHardLimit=40000000", variables);
        Assert.DoesNotContain("EXTRACTOR_TEST_SECRET", variables);
    }

    [SkippableTheory, Trait("Suite", "Full")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_deadline_or_a_kill_fails_only_the_file_that_is_being_read(bool isKilled)
    {
        using var child = await StartAsync();
        await PauseAsync(child);
        var stuck = ExtractAsync("a.csv", Encoded(new string('a', 1 << 20)));
        if (isKilled)
        {
            child.Kill();
            await Assert.ThrowsAsync<IOException>(() => stuck);
        }
        else
        {
            _time.Advance(TimeSpan.FromMinutes(2));
            Assert.Contains("more than 60 seconds", (await Assert.ThrowsAsync<DocumentException>(() => stuck)).Message);
        }
        Assert.Equal("| a | b |\n\n", (await ExtractAsync()).Text);
    }

    [Theory, Trait("Suite", "Full")]
    [InlineData("<w:sdt>", "</w:sdt>", 200_000, "nested too deeply")]
    [InlineData("<w:p/>", "", 30_000_000, "1024 MiB of memory")]
    public async Task A_file_that_exhausts_the_stack_or_the_heap_fails_alone(string start, string end, int count, string cause)
    {
        var bytes = Word(string.Concat(Enumerable.Repeat(start, count)) + string.Concat(Enumerable.Repeat(end, count)));
        Assert.Contains(cause, (await Assert.ThrowsAsync<DocumentException>(() => ExtractAsync("a.docx", bytes))).Message);
        Assert.Equal("| a | b |\n\n", (await ExtractAsync()).Text);
    }

    [Fact]
    public async Task The_child_ends_when_its_parents_pipe_closes()
    {
        var start = ChildRun.Own(TestProgram.Name, ParserProgram.Command);
        (start.RedirectStandardInput, start.RedirectStandardOutput) = (true, true);
        using var child = Process.Start(start)!;
        // Nobody reads the reply, which is more than a pipe holds. So the child is still at work.
        var bytes = Encoded(new string('a', 1 << 20));
        await child.StandardInput.BaseStream.WriteAsync((byte[])[.. BitConverter.GetBytes(bytes.Length), (byte)FileFormat.Text, .. bytes]);
        child.StandardInput.Close();
        await child.WaitForExitAsync().WaitAsync(Deadline);
        Assert.Equal(0, child.ExitCode);
    }

    private Task<Document> ExtractAsync(string name = "a.csv", byte[]? bytes = null, bool isBackground = false) =>
        _extractor.ExtractAsync(name, bytes ?? Encoded("a,b"), isBackground, default).WaitAsync(Deadline);

    private async Task<Process> StartAsync(bool isBackground = false)
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "Only Linux lists the children of a process.");
        await ExtractAsync(isBackground: isBackground);
        return Process.GetProcessById(Children().Single(_known.Add));
    }

    private static async Task PauseAsync(Process child) =>
        Assert.Equal(0, (await ChildRun.RunAsync(new("sh", ["-c", $"kill -STOP {child.Id}"]), Deadline, TimeProvider.System, default)).ExitCode);

    private static IEnumerable<int> Children() => (OperatingSystem.IsLinux() ? Directory.GetDirectories("/proc") : [])
        .Select(folder => int.TryParse(Path.GetFileName(folder), out var id) && IsChild(folder) ? id : 0).Where(id => id > 0);

    private static bool IsChild(string folder)
    {
        try
        {
            return File.ReadLines($"{folder}/status").Contains($"PPid:\t{Environment.ProcessId}");
        }
        catch (IOException)
        {
            return false;   // it has ended meanwhile
        }
    }
}
