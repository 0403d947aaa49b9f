using System.IO.Compression;
using System.Security.Cryptography;
using Mesh.Contracts.Texts;
using Mesh.Hosting.Backups;
using Mesh.Testing;

namespace Mesh.Hosting.Tests.Backups;

public sealed class BackupFileTests
{
    private const int Header = BackupCipher.HeaderBytes, Chunk = BackupCipher.ChunkBytes, Sealed = Chunk + BackupCipher.TagBytes;
    private static readonly BackupCipher Cipher = new([.. "mesh backup\n"u8, 14, .. new byte[16]], "a passphrase");

    [Theory, InlineData(0), InlineData(Chunk - 1), InlineData(Chunk), InlineData(2 * Chunk + 1)]
    public void Content_of_any_length_comes_back(int length)
    {
        var plain = RandomNumberGenerator.GetBytes(length);
        Assert.Equal(plain, Decrypt(Encrypt(plain)));
    }

    /// <summary>Python's cryptography package wrote these bytes.</summary>
    [Fact]
    public void A_file_of_format_14_stays_readable() => Assert.Equal("ledger"u8.ToArray(), Decrypt(Convert.FromBase64String(
        "bWVzaCBiYWNrdXAKDgAAAAAAAAAAAAAAAAAAAAAiYk+oN1/AvxBPwBDTfM6TatcSnQZb")));

    [Fact]
    public void A_file_that_is_cut_extended_changed_or_reordered_is_refused()
    {
        const int Second = Header + Sealed, Third = Second + Sealed;
        var file = Encrypt(RandomNumberGenerator.GetBytes(2 * Chunk + 5));
        byte[][] damaged =
        [
            file[..Header], file[..Second], file[..Third], file[..^1], [.. file, 0], [.. file[..Second], .. file[Third..]],
            [.. file[..Second], (byte)~file[Second], .. file[(Second + 1)..]],
            [.. file[..Header], .. file[Second..Third], .. file[Header..Second], .. file[Third..]],
        ];
        Assert.All(damaged, bytes => Assert.Equal(ExitCode.Unverified, Assert.Throws<ToolException>(() => Decrypt(bytes)).Code));
    }

    [Fact]
    public void Another_file_and_a_newer_format_are_told_apart()
    {
        Assert.Throws<ToolException>(() => BackupCipher.ReadHeader(new MemoryStream(new byte[100])));
        Assert.Throws<NewerFormatException>(() => BackupCipher.ReadHeader(new MemoryStream([.. "mesh backup\n"u8, 15, .. new byte[16]])));
    }

    [Theory, InlineData("../x"), InlineData("nodes/../../x"), InlineData(@"nodes/..\..\x"), InlineData("nodes/.. /x")]
    [InlineData("nodes/c:x"), InlineData("joined/joined.json"), InlineData("ROOT/x")]
    public void No_name_leaves_the_folders_of_a_mesh(string name)
    {
        using var folder = new TemporaryFolder();
        using var bytes = new MemoryStream();
        using (var written = new ZipArchive(bytes, ZipArchiveMode.Create, leaveOpen: true))
        {
            BackupArchive.Add(written, new(default, [], [], [], [], []));
            written.CreateEntry(name.Replace("ROOT", folder.Path));
        }
        using var zip = new ZipArchive(bytes);
        Assert.Throws<InvalidDataException>(() => BackupArchive.Extract(zip, Path.Combine(folder.Path, "mesh"), CancellationToken.None));
        Assert.Empty(Directory.GetFileSystemEntries(folder.Path));
    }

    private static byte[] Encrypt(byte[] plain) => Through(Cipher.Encrypt, plain);

    private static byte[] Decrypt(byte[] file) => Through(Cipher.Decrypt, file);

    private static byte[] Through(Action<Stream, Stream, CancellationToken> convert, byte[] input)
    {
        using var output = new MemoryStream();
        convert(new MemoryStream(input), output, CancellationToken.None);
        return output.ToArray();
    }
}
