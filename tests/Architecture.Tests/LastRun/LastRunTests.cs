namespace Architecture.Tests.LastRun;

/// <summary><c>dotnet run --project AppHost</c> skips its build when nothing has changed, and must never run a stale program.</summary>
[Trait("Suite", "Full")]
public sealed class LastRunTests : IDisposable
{
    private const string AtFirst = "Library Words1 note", WithFlavor = "Library Sweet Words1 note";

    private readonly SmallCheckout _checkout = new();

    public void Dispose() => _checkout.Dispose();

    [Fact]
    public async Task A_changed_source_is_built()
    {
        await BuildsOnceAsync(AtFirst);
        _checkout.Write("libs/Library/More.cs", "public class Added;");
        await BuildsOnceAsync($"Added {AtFirst}");
        _checkout.Write("libs/Library/More.cs", "public class Fixed;");
        await BuildsOnceAsync($"Fixed {AtFirst}");
        File.Move(_checkout.PathOf("libs/Library/More.cs"), _checkout.PathOf("libs/Library/More.txt"));
        await BuildsOnceAsync(AtFirst);
        // It comes back with its old time.
        File.Move(_checkout.PathOf("libs/Library/More.txt"), _checkout.PathOf("libs/Library/More.cs"));
        await BuildsOnceAsync($"Fixed {AtFirst}");
        File.Delete(_checkout.PathOf("libs/Library/More.cs"));
        await BuildsOnceAsync(AtFirst);
        _checkout.Write("docs/note.md", "news");
        await BuildsOnceAsync("Library Words1 news");
        // As git does when it checks out an older commit.
        _checkout.Write("docs/note.md", "note");
        await BuildsOnceAsync(AtFirst);
    }

    [Fact]
    public async Task A_changed_setting_of_the_build_is_used()
    {
        await BuildsOnceAsync(AtFirst);
        await BuildsAsync(WithFlavor, "-p:Flavor=SWEET");
        await BuildsOnceAsync(AtFirst);
        _checkout.Variables["Flavor"] = "SWEET";
        await BuildsOnceAsync(WithFlavor);
        _checkout.Variables.Clear();
        await BuildsOnceAsync(AtFirst);
        await BuildsAsync(AtFirst, "-c", "Release");
        await BuildsOnceAsync(AtFirst);
        _checkout.Write("Directory.Build.rsp", "-p:Flavor=SWEET");
        await BuildsOnceAsync(WithFlavor);
        _checkout.Replace("Directory.Packages.props", "1.0.0", "2.0.0");
        await BuildsOnceAsync("Library Sweet Words2 note");
    }

    [Fact]
    public async Task What_is_deleted_or_was_built_otherwise_is_made_again()
    {
        await BuildsOnceAsync(AtFirst);
        foreach (var folder in (string[])["AppHost/bin", "libs/Library/bin", "libs/Library/obj", "../packages"])
        {
            Directory.Delete(_checkout.PathOf(folder), recursive: true);
            await BuildsOnceAsync(AtFirst);
            Assert.True(Directory.Exists(_checkout.PathOf(folder)), folder);
        }
        Assert.DoesNotContain(SmallCheckout.Skipped, await _checkout.DotnetAsync("build", "AppHost", "-v", "n", "-p:Flavor=SWEET"));
        await BuildsOnceAsync(AtFirst);
    }

    [Fact]
    public async Task A_build_that_failed_or_missed_something_is_tried_again()
    {
        _checkout.Write("../offline", "");
        await BuildsAsync(AtFirst);
        File.Delete(_checkout.PathOf("../offline"));
        _checkout.Write("../Late.cs", "public class Late;");
        await BuildsAsync(AtFirst);
        await BuildsOnceAsync($"Late {AtFirst}");
        _checkout.Write("libs/Library/Late.cs", "wrong");
        Assert.Contains("error CS", await _checkout.RunAsync());
        Assert.Contains("error CS", await _checkout.RunAsync());
    }

    [Fact]
    public async Task Settings_and_data_of_the_mesh_and_another_terminal_need_no_build()
    {
        _checkout.Variables["Prompt"] = "it's \"$(a\", `b`; @(c) %(d) %3B /**/*\n(";
        await BuildsAsync(AtFirst);
        _checkout.Write(".mesh/ledger", "");
        (_checkout.Variables["Mesh__Port"], _checkout.Variables["SHLVL"], _checkout.Variables["SSH_TTY"]) = ("1", "7", "other");
        AssertSkipped(AtFirst, await _checkout.RunAsync("--Mesh:Port", "1", "--", "--Mesh:Verbose=true"));
    }

    private static void AssertSkipped(string parts, string said)
    {
        Assert.Contains(SmallCheckout.Skipped, said);
        Assert.DoesNotContain("Library.csproj", said);
        Assert.Contains($"Built from: {parts}.", said);
    }

    private async Task BuildsAsync(string parts, params string[] options)
    {
        var said = await _checkout.RunAsync(options);
        Assert.True(said.Contains($"Built from: {parts}.") && !said.Contains(SmallCheckout.Skipped), said);
    }

    /// <summary>The second run shows that the next change meets a checkout which counts as built.</summary>
    private async Task BuildsOnceAsync(string parts)
    {
        await BuildsAsync(parts);
        AssertSkipped(parts, await _checkout.RunAsync());
    }
}
