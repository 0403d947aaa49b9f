using System.Security.Cryptography;
using Mesh.Platform.Processes;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.Archives;

/// <summary>With stand-ins for the Mac's programs. A file is quarantined while FILE.com.apple.quarantine lies beside it.</summary>
[Trait("Suite", "Full")]
public sealed class InstallOnMacTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [SkippableTheory, InlineData(true), InlineData(false)]
    public async Task An_archive_installs_with_or_without_the_mark_of_a_browser(bool isMarked) =>
        Assert.Contains("Installed mesh 1", await InstallAsync(isMarked, remove: "rm").SucceedsAsync());

    [SkippableFact]
    public Task A_mark_that_stays_is_named_with_its_cure() =>
        InstallAsync(isMarked: true, remove: "false").FailsAsync("Run `xattr -d com.apple.quarantine` on the archive");

    private async Task<ChildResult> InstallAsync(bool isMarked, string remove)
    {
        Commands.SkipWithout("tar");
        Script("bin/uname", "[ $1 = -s ] && echo Darwin || echo arm64");
        Script("bin/xattr", $"""
            [ $1 != -p ] || exec test -e "$3.$2"
            mark=$2; shift 2
            for file; do {remove} "$file.$mark" || code=1; done
            exit $code
            """);
        Script("mesh/mesh", """[ -z "$(find "${0%/*}" -name '*.quarantine')" ] && echo 1""");
        Script("mesh/encoder/libmtmd.dylib", "");
        foreach (var file in isMarked ? Directory.GetFiles($"{_folder.Path}/mesh", "*", SearchOption.AllDirectories) : [])
            await File.WriteAllTextAsync($"{file}.com.apple.quarantine", "");
        var (root, archive) = (_folder.Path, $"{_folder.Path}/mesh-osx-arm64.tar.gz");
        await Commands.RunAsync("chmod", "-R", "+x", root).SucceedsAsync();
        await Commands.RunAsync("tar", "-czf", archive, "-C", root, "mesh").SucceedsAsync();
        await File.WriteAllTextAsync($"{archive}.sha256", Convert.ToHexString(SHA256.HashData(await File.ReadAllBytesAsync(archive))));
        return await Commands.RunAsync("env", $"PATH={root}/bin:/usr/bin:/bin", "sh", "install.sh", "--prefix", $"{root}/local", archive);
    }

    private void Script(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(_folder.Path, name))!);
        _folder.Write(name, $"#!/bin/sh\n{text}\n");
    }
}
