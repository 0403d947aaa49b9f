using System.Formats.Tar;
using System.IO.Compression;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.OldData;

/// <summary>The data folders in <c>tests/released/data</c>, whose README says what each holds.</summary>
internal static class OldArchive
{
    public static async Task UnpackAsync(string name, string folder)
    {
        await using var file = File.OpenRead(Path.Combine(Checkout.Root, "tests", "released", "data", $"{name}.tar.gz"));
        await using var tar = new GZipStream(file, CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(tar, folder, overwriteFiles: false);
    }
}
