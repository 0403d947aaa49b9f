using Mesh.Hub.Cache;
using Mesh.Hub.Names;
using Mesh.Testing;

namespace Mesh.Hub.Tests;

public sealed class AddressTests : HubTest
{
    [Theory]
    [InlineData("https://huggingface.co/ada/tiny", "hf:ada/tiny")]
    [InlineData("https://www.huggingface.co/ada/tiny/", "hf:ada/tiny")]
    [InlineData("HTTP://HuggingFace.co/ada/tiny.git", "hf:ada/tiny")]
    [InlineData("huggingface.co/ada/tiny?local-app=llama.cpp#usage", "hf:ada/tiny")]
    [InlineData("https://huggingface.co/ada/tiny/tree/main", "hf:ada/tiny")]
    [InlineData("https://huggingface.co/ada/tiny/tree/main/Q8_0", "hf:ada/tiny/Q8_0/")]
    [InlineData("https://huggingface.co/ada/tiny/tree/v1.0/a/b/", "hf:ada/tiny@v1.0/a/b/")]
    [InlineData("https://huggingface.co/ada/tiny/blob/main/Q8_0/tiny.gguf", "hf:ada/tiny/Q8_0/tiny.gguf")]
    [InlineData("https://huggingface.co/ada/tiny/resolve/main/a%20b%2Bc.gguf?download=true", "hf:ada/tiny/a b+c.gguf")]
    [InlineData("https://huggingface.co/ada/tiny/resolve/refs%2Fpr%2F7/tiny.gguf", "hf:ada/tiny@refs%2Fpr%2F7/tiny.gguf")]
    [InlineData("https://huggingface.co/ada/tiny/blob/refs/pr/7/tiny.gguf", "hf:ada/tiny@refs%2Fpr%2F7/tiny.gguf")]
    [InlineData("https://huggingface.co/ada/tiny?library=x&show_file_info=Q8_0%2Ftiny.gguf", "hf:ada/tiny/Q8_0/tiny.gguf")]
    [InlineData("https://huggingface.co/ada/tiny/tree/main/Q8_0?show_file_info=Q8_0%2Ftiny.gguf", "hf:ada/tiny/Q8_0/tiny.gguf")]
    [InlineData("hf.co/ada/tiny:Q8_0", "hf:ada/tiny:Q8_0")]
    [InlineData("hf.co/ada/tiny%3AQ8_0", "hf:ada/tiny:Q8_0")]
    [InlineData("hf.co/ada/tiny:latest", "hf:ada/tiny")]
    [InlineData("hf.co/ada/tiny:tiny.gguf", "hf:ada/tiny/tiny.gguf")]
    [InlineData("hf://ada/tiny/tiny.gguf", "hf:ada/tiny/tiny.gguf")]
    [InlineData("hf://models/ada/tiny@main/Q8_0", "hf:ada/tiny/Q8_0/")]
    [InlineData("huggingface://ada/tiny@v1/tiny.gguf", "hf:ada/tiny@v1/tiny.gguf")]
    [InlineData("hf:https://hf.co/ada/tiny", "hf:ada/tiny")]
    [InlineData("hf:ada/tiny/", "hf:ada/tiny")]
    [InlineData("https://mirror.example:8443/hub/ada/tiny/blob/main/tiny.gguf", "hf:ada/tiny/tiny.gguf")]
    [InlineData("mirror.example:8443/hub/ada/tiny", "hf:ada/tiny")]
    public void An_address_means_a_name(string address, string name)
    {
        var parsed = HubName.Parse(address, new("https://mirror.example:8443/hub/"));
        Assert.Equal(name, parsed.ToString());
        Assert.Equal(parsed, HubName.Parse(name));
    }

    [Theory]
    [InlineData("https://ada:secret@other.example/ada/tiny?token=secret", "HF_ENDPOINT")]
    [InlineData("https://huggingface.co.example/ada/tiny", "HF_ENDPOINT")]
    [InlineData("https://huggingface.co/ada", "not the address of a model")]
    [InlineData("https://huggingface.co/datasets/ada/tiny/blob/main/a.gguf", "not the address of a model")]
    [InlineData("https://huggingface.co/ada/tiny/blob/main/README.md", "FILE.gguf")]
    [InlineData("https://huggingface.co/ada/tiny/blob/main/%2E%2E/a.gguf", "FILE.gguf")]
    [InlineData("https://huggingface.co/ada/tiny/blob/a%2F..%2F../a.gguf", "FILE.gguf")]
    public void An_address_of_no_model_is_refused_without_its_secrets(string address, string said)
    {
        var refused = Assert.Throws<HubException>(() => HubName.Parse(address));
        Assert.Equal(HubFault.Wrong, refused.Fault);
        Assert.Contains(said, refused.Message);
        Assert.DoesNotContain("secret", refused.Message);
    }

    [Fact]
    public async Task The_page_of_a_folder_means_the_model_in_it()
    {
        Hub.Add(Repository, "tiny-Q4_K_M.gguf", Size);
        Hub.Add(Repository, "Q6_K/tiny-Q6_K.gguf", Size, seed: 2);
        await PullAsync($"hf:{Repository}");
        var page = $"hf.co/{Repository}/tree/main/Q6_K";
        var model = await PullAsync(page);
        Assert.EndsWith("tiny-Q6_K.gguf", model.Path);
        Assert.Equal(model, Models().Find(HubName.Parse(page)));
    }

    [Theory, InlineData("refs/pr/7"), InlineData("ffffffffffffffffffffffffffffffffffffffff")]
    public async Task A_revision_brings_its_own_file_and_leaves_the_main_branch_alone(string revision)
    {
        Hub.Add(Repository, "tiny.gguf", Size);
        Hub.AddRevision(Repository, revision, new('f', 40), "tiny.gguf", new byte[2000]);
        var main = await PullAsync($"hf:{Repository}/tiny.gguf");
        var address = $"hf.co/{Repository}/blob/{revision}/tiny.gguf";
        Assert.Equal(2000, (await PullAsync(address)).Bytes);
        Assert.Contains("@none", (await RefusedAsync($"hf:{Repository}@none", HubFault.Missing)).Message);
        Variables["HF_HUB_OFFLINE"] = "1";
        Assert.Equal(2000, (await PullAsync(address)).Bytes);
        Assert.Equal(main, await PullAsync($"hf:{Repository}/tiny.gguf"));
        Assert.Equal(2000, Models().Remove(HubName.Parse(address)));
    }

    [Fact]
    public async Task A_program_that_downloads_nothing_finds_what_was_copied_by_its_address()
    {
        var copy = await ModelCopy.AddAsync($"{Hub.Url}/{Repository}/blob/v1/tiny-Q8_0.gguf", Checkout.Model("unix"), Settings(), Time, default);
        var specs = LocalExperts.Read($"{Hub.Url}/{Repository}/tree/v1; hf.co/{Repository}", Cache, Variables.GetValueOrDefault);
        Assert.Equal([copy.Path, copy.Path], specs.Select(s => s.ModelPath));
    }
}
