using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Gateway;
using Mesh.Platform.Files;
using Mesh.Runner.Experts;
using Mesh.Testing;
using Mesh.Tunnels;

namespace Expert.Worker.Tests.Gateway;

public sealed class LostFilesTests : IDisposable
{
    private static readonly byte[] Right = "the weights of a model"u8.ToArray(), Wrong = "the weights of another"u8.ToArray();

    private readonly TemporaryFolder _folder = new();
    private readonly List<int> _offsets = [];
    private byte[] _listed = Right, _sent = Right;
    private int _breaksAt = -1;

    private string Model => Path.Combine(_folder.Path, "smol.gguf");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_fetch_that_was_cut_off_leaves_no_model_and_goes_on_where_it_stopped()
    {
        _breaksAt = 10;
        await Assert.ThrowsAsync<HttpRequestException>(() => FetchAsync());
        Assert.False(File.Exists(Model));
        _breaksAt = -1;
        Assert.True(await FetchAsync());
        Assert.Equal(Right, File.ReadAllBytes(Assert.Single(Directory.GetFiles(_folder.Path))));
        Assert.Equal([0, 10, 20], _offsets);
        Assert.False(await FetchAsync());
    }

    [Theory, InlineData("list"), InlineData("bytes"), InlineData("more"), InlineData("less")]
    public async Task Other_bytes_leave_nothing_behind(string fault)
    {
        (_listed, _sent) = fault switch
        {
            "list" => (Wrong, Wrong),
            "bytes" => (Right, Wrong),
            "more" => (Right, [.. Right, .. Right]),
            _ => (Right, Right[..15]),
        };
        await Assert.ThrowsAsync<InvalidDataException>(() => FetchAsync());
        Assert.Empty(Directory.GetFiles(_folder.Path));
    }

    [Fact]
    public async Task Nothing_is_fetched_outside_the_roots_or_beside_another_gateway()
    {
        Assert.False(await FetchAsync(root: Path.Combine(_folder.Path, "models")));
        using var other = FileLock.TryTake(Model + ".partial");
        Assert.False(await FetchAsync());
        Assert.Empty(_offsets);
    }

    /// <summary>Stored digests must still match.</summary>
    [Fact]
    public void The_digest_has_its_released_form()
    {
        var spec = new ExpertSpec { Id = ExpertId.Parse("smol"), ModelPath = Model, Adapters = [new("a.gguf", 0.5f)], ChatTemplate = "x\r\ny" };
        Assert.Equal(HashOf(" one two 0.5 three\nx\ny"u8.ToArray()), ModelIdentities.DigestOf(spec, ["one", "two", "three"]));
    }

    private Task<bool> FetchAsync(string? root = null)
    {
        var spec = new ExpertSpec { Id = ExpertId.Parse("smol"), ModelPath = Model };
        return new LostFiles(new(spec, ModelIdentities.DigestOf(spec, [HashOf(Right)])), new([root ?? _folder.Path]), new(null),
            (path, _) => Task.FromResult(Answer(path))).FetchAsync(CancellationToken.None);
    }

    private byte[] Answer(string path)
    {
        if (path.Split('/') is not [_, _, var from])
            return JsonSerializer.SerializeToUtf8Bytes(new[] { new OfferedFile(HashOf(_listed), _listed.Length) }, JsonSerializerOptions.Web);
        var offset = int.Parse(from, CultureInfo.InvariantCulture);
        _offsets.Add(offset == _breaksAt ? throw new HttpRequestException("The tunnel has ended.") : offset);
        return [.. _sent.Skip(offset).Take(10)];
    }

    private static string HashOf(byte[] bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes));
}
