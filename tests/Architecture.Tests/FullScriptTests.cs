using System.Diagnostics;
using System.Runtime.Versioning;
using Mesh.Testing;

namespace Architecture.Tests;

/// <summary><c>tests/full</c> in a checkout of two empty projects. A script stands in for <c>dotnet test</c>, and reports what the test has written down.</summary>
[SupportedOSPlatform("linux")]
public sealed class FullScriptTests : IDisposable
{
    private const string Parts = "halts Shop Halt Stop\nshop Shop\ntill Till\n";

    private const string Dotnet = """
        #!/bin/sh
        for folder; do :; done
        part=$(basename "$folder")
        echo "$part $5" >> calls
        outcome=$(cat "$part.outcome" 2>/dev/null || echo Passed)
        [ "$outcome" != Stopped ] || { kill $PPID; exec sleep 600; }
        [ "$outcome" != Crashed ] || exit 1
        for each in $outcome; do
          echo "<TestRun xmlns='http://microsoft.com/schemas/VisualStudio/TeamTest/2010'><UnitTestResult testName='A_test_of_$part'
            outcome='$each'><Message>$(cat reason 2>/dev/null)</Message></UnitTestResult></TestRun>" > "$folder/$each.trx"
        done
        [ "$outcome" != Failed ]
        """;

    private readonly TemporaryFolder _root = new();

    public void Dispose() => _root.Dispose();

    [SkippableFact]
    public async Task Every_test_project_of_this_checkout_has_a_part()
    {
        var (code, said) = await RunInAsync(Repository.Root, "--help");
        Assert.True(code == 0, said);
    }

    [SkippableFact]
    public async Task A_part_leaves_out_the_tests_of_earlier_parts()
    {
        var (code, said) = await RunAsync();
        Assert.Equal((0, "4 passed, 0 failed"), (code, said.TrimEnd().Split('\n')[^1]));
        Assert.Equal(
            [
                "halts (FullyQualifiedName~Halt|FullyQualifiedName~Stop)", "shop (FullyQualifiedName~.)&FullyQualifiedName!~Halt&FullyQualifiedName!~Stop",
                "till (FullyQualifiedName~.)", "nuget ",
            ],
            TakeCalls());
    }

    [SkippableTheory, InlineData("Failed"), InlineData("Crashed"), InlineData("NotExecuted")]
    public async Task A_failed_part_is_in_the_table_and_runs_again_alone(string outcome)
    {
        _root.Write("shop.outcome", outcome);
        var (code, said) = await RunAsync();
        Assert.Equal(1, code);
        Assert.Matches(@"halts +passed +1 +0 +0 +\d+ *\nshop +FAILED +0 +1 +0 +\d+ *\ntill +passed(.|\n)*3 passed, 1 failed\n$", said);

        TakeCalls();
        _root.Write("shop.outcome", "Passed");
        Assert.Equal(0, (await RunAsync("--resume")).Code);
        Assert.StartsWith("shop ", Assert.Single(TakeCalls()));
    }

    [SkippableTheory]
    [InlineData("NotExecuted", "tests/fetch has not got Dapr.", "skipped +0 +0 +1")]
    [InlineData("Passed NotExecuted", "tests/fetch has not got Dapr.", "skipped +1 +0 +1")]
    [InlineData("NotExecuted", "No public source has it.", "skipped +0 +0 +1")]
    [InlineData("Passed NotExecuted", "No public source has it.", "passed +1 +0 +1")]
    public async Task A_part_that_skipped_its_tests_says_so_and_runs_again(string outcomes, string reason, string row)
    {
        _root.Write("shop.outcome", outcomes);
        _root.Write("reason", reason);
        var (code, said) = await RunAsync("--allow-skips");
        Assert.Equal(0, code);
        Assert.Matches($"\nshop +{row} ", said);

        TakeCalls();
        await RunAsync("--resume", "--allow-skips");
        Assert.Equal(row.StartsWith("skipped", StringComparison.Ordinal) ? 1 : 0, TakeCalls().Length);
    }

    [SkippableFact]
    public async Task A_stopped_run_goes_on_at_its_part_although_an_earlier_run_has_passed()
    {
        await RunAsync();
        _root.Write("shop.outcome", "Stopped");
        Assert.Equal(130, (await RunAsync()).Code);
        var (code, table) = await RunAsync("--table");
        Assert.Equal(1, code);
        Assert.Matches("halts +passed.*\nshop +not run\ntill +not run", table);

        TakeCalls();
        _root.Write("shop.outcome", "Passed");
        Assert.Equal(0, (await RunAsync("--resume")).Code);
        Assert.Equal(["shop", "till", "nuget"], TakeCalls().Select(call => call.Split(' ')[0]));
    }

    [SkippableTheory]
    [InlineData(Parts, "shp", "There is no part 'shp'. The parts are: halts shop till nuget.")]
    [InlineData("halts Shop Halt\ntill Till\n", "till", "needs a part without words for: Shop.")]
    [InlineData("shop Shop\nhalts Shop Halt\ntill Till\n", "till", "after the part that takes the rest")]
    public async Task What_would_leave_tests_out_is_refused(string parts, string part, string cause)
    {
        var (code, said) = await RunAsync([part], parts);
        Assert.NotEqual(0, code);
        Assert.Contains(cause, said);
    }

    private Task<(int Code, string Said)> RunAsync(params string[] arguments) => RunAsync(arguments, Parts);

    private Task<(int Code, string Said)> RunAsync(string[] arguments, string parts)
    {
        SkipElsewhere();
        foreach (var file in (string[])["tests/full", ".ci/report.py", ".ci/known-skips"])
            Write(file, File.ReadAllText(Path.Combine(Repository.Root, file)));
        foreach (var project in (string[])["Shop", "Till"])
            Write($"tests/{project}.Tests/{project}.Tests.csproj", "");
        Write("tests/parts.txt", parts);
        Write("path/dotnet", Dotnet);
        Write("tests/nuget", Dotnet);
        return RunInAsync(_root.Path, ["--no-build", .. arguments]);
    }

    private async Task<(int Code, string Said)> RunInAsync(string checkout, params string[] arguments)
    {
        SkipElsewhere();
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        using var process = Process.Start(new ProcessStartInfo("/usr/bin/python3", [Path.Combine(checkout, "tests", "full"), .. arguments])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["PATH"] = $"{_root.Path}/path:{Environment.GetEnvironmentVariable("PATH")}" },
        })!;
        var said = await Task.WhenAll(process.StandardError.ReadToEndAsync(limit.Token), process.StandardOutput.ReadToEndAsync(limit.Token));
        await process.WaitForExitAsync(limit.Token);
        return (process.ExitCode, string.Concat(said));
    }

    private static void SkipElsewhere() => Skip.IfNot(OperatingSystem.IsLinux() && File.Exists("/usr/bin/python3"), "The script needs Linux and Python.");

    private void Write(string file, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(_root.Path, file))!);
        File.SetUnixFileMode(_root.Write(file, text), UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    private string[] TakeCalls()
    {
        var calls = File.ReadAllLines(Path.Combine(_root.Path, "calls"));
        _root.Write("calls", "");
        return calls;
    }
}
