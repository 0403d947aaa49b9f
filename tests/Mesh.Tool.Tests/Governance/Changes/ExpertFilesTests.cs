using System.Security.Cryptography;
using Mesh.Contracts.Experts;
using Mesh.Governance.Operations;
using Mesh.Hub.Presets;
using Mesh.Inference.Tests.Gguf;
using Mesh.Testing;

namespace Mesh.Tool.Tests.Governance.Changes;

public sealed class ExpertFilesTests : ServedTests
{
    private const string Entry = "preset:smollm2";

    [Fact]
    public async Task A_branch_is_proposed_with_the_presets_base_and_the_hash_of_its_adapter()
    {
        var (path, bytes) = (Path.Combine(Mesh.Data, "my.gguf"), LoraFile.Of("blk.0.attn_output.weight", width: 576, strength: 1));
        await File.WriteAllBytesAsync(path, bytes);
        var ran = await AdmitAsync(Entry, Path.GetRelativePath(Environment.CurrentDirectory, path));
        Assert.True(ran.Code == 0, ran.Error);
        var spec = Assert.IsType<AdmitExpert>(Mesh.State.Proposals[ran.Line].Act.Operation).Spec;
        Assert.Equal(Preset.Find(Entry)!.Models.Single(), spec.ModelPath);
        Assert.Equal([new AdapterSpec(path) { Sha256 = Convert.ToHexStringLower(SHA256.HashData(bytes)) }], spec.Adapters);
    }

    [Fact]
    public async Task An_adapter_of_another_machine_is_proposed_without_a_hash_and_that_is_said()
    {
        var ran = await AdmitAsync(Entry, "/elsewhere/my.gguf");
        Assert.Contains("without a hash", ran.Error);
        Assert.Null(Assert.IsType<AdmitExpert>(Mesh.State.Proposals[ran.Line].Act.Operation).Spec.Adapters.Single().Sha256);
    }

    [Fact]
    public async Task Nobody_is_asked_to_vote_on_wrong_files()
    {
        (string Model, string Adapter, string Said)[] wrong =
        [
            (Entry, "absent.gguf", "does not exist"), (Entry, Checkout.Model("unix"), "is not an adapter"), (Entry, Path.Combine(Checkout.Root, "README.md"), "GGUF"),
            ("preset:qwen2.5", "/a.gguf", "a single file"), ("hf:ada/tiny", "/a.gguf", "a single file"), ("hf:tiny", "/a.gguf", "not a valid model name"),
            ("hf.co/ada/tiny", "/a.gguf", "a single file"), ("https://other.example/a.gguf", "/a.gguf", "not an address of the hub"),
            ("absent.gguf", "/a.gguf", "does not exist"), (Checkout.Root, "/a.gguf", "is a folder"), (Path.Combine(Checkout.Root, "README.md"), "/a.gguf", "GGUF"),
            (Path.Combine(Checkout.Root, "models", "smollm2", "unix.gguf"), "/a.gguf", "adapter"),
        ];
        foreach (var (model, adapter, said) in wrong)
        {
            var ran = await AdmitAsync(model, adapter);
            Assert.Equal(ExitCode.Usage, ran.Code);
            Assert.Contains(said, ran.Error);
        }
        Assert.Empty(Mesh.State.Proposals);
    }

    private Task<Ran> AdmitAsync(string model, string adapter) =>
        Cli.RunAsync("propose", "admit-expert", "my", "--model", model, "--adapter", adapter, "--as", "eve", "--reason", "new");
}
