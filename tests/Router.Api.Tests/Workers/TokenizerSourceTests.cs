using Mesh.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Router.Api.Workers;

namespace Router.Api.Tests.Workers;

public sealed class TokenizerSourceTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void A_preloaded_tokenizer_is_not_read_again()
    {
        var path = Path.Combine(_folder.FullName, "model.gguf");
        File.Copy(Checkout.Model("generalist"), path);
        var source = Source(new("unix") { ModelPath = path });
        source.Preload(new(path, null));
        File.Delete(path);
        Assert.Equal(FakeExperts.Tokenizer.Fingerprint, source.Current.Fingerprint);
    }

    [Fact]
    public void One_with_another_template_than_the_mesh_has_is_not_used()
    {
        var source = Source(new("unix"));
        source.Preload(new(Checkout.Model("generalist"), "{{ messages[0].content }}"));
        Assert.Equal(FakeExperts.Tokenizer.ChatTemplate, source.Current.ChatTemplate);
    }

    [Fact]
    public void A_file_that_cannot_be_preloaded_does_no_harm()
    {
        var source = Source(new("unix"));
        source.Preload(new(Path.Combine(_folder.FullName, "absent.gguf"), null));
        Assert.Equal(FakeExperts.Tokenizer.Fingerprint, source.Current.Fingerprint);
    }

    private static TokenizerSource Source(FakeExperts experts) => new(experts, NullLogger<TokenizerSource>.Instance);
}
