using System.Text.Json;
using Mesh.Governance.Http.Genesis;
using Mesh.Hosting.Ledgers;
using Mesh.Testing;
using Mesh.Tool.Tests.Governance;

namespace Mesh.Tool.Tests.Ledger;

/// <summary>An admitted expert always has <c>gpu_layers</c>. Its default was 0, and now means as many as fit.</summary>
public sealed class FourthFormatTests : ServedTests
{
    private string Folder => Path.Combine(Mesh.Data, "audit");

    /// <summary><c>format-4.json</c> is an exported ledger that the libraries of commit 10db6e5f wrote: an admission, its votes, its canary and its promotion.</summary>
    [Fact]
    public async Task A_ledger_of_format_4_verifies_and_its_expert_stays_on_the_CPU()
    {
        var stored = await File.ReadAllTextAsync(Path.Combine(Checkout.Root, "tests", "Mesh.Tool.Tests", "Ledger", "format-4.json"));
        foreach (var (name, bytes) in JsonSerializer.Deserialize<Dictionary<string, byte[]>>(stored)!)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(Folder, name))!);
            await File.WriteAllBytesAsync(Path.Combine(Folder, name), bytes);
        }
        Assert.Equal(0, await VerifiedLayersAsync());
    }

    [Theory, InlineData(null), InlineData(0), InlineData(-1)]
    public async Task An_admission_is_stored_with_a_number_that_earlier_releases_accept(int? layers)
    {
        string[] option = layers is null ? [] : [$"--gpu-layers={layers}"];
        var hash = await ProposeAsync(["admit-expert", "chemistry", "--model", "/models/chemistry.gguf", .. option]);
        foreach (var member in (string[])["ada", "bob"])
            Assert.Equal(0, (await Cli.RunAsync("approve", hash, "--as", member)).Code);
        for (var step = 0; step < 3; step++)
            await Mesh.CarryOnAsync(hash);
        Assert.Equal(0, (await Cli.RunAsync("ledger", "export", Folder)).Code);

        Assert.Equal(layers ?? 10_000, await VerifiedLayersAsync());
        var entries = await File.ReadAllTextAsync(Directory.GetFiles(Path.Combine(Folder, "tile", "entries"), "*", SearchOption.AllDirectories).Single());
        Assert.Contains("gpu_layers", entries);
    }

    private async Task<int> VerifiedLayersAsync()
    {
        var ledger = new FolderLedger(Folder);
        var audit = new LedgerAudit(ledger, GenesisFile.Read(Path.Combine(Folder, "genesis.json"))!);
        await audit.RunAsync(await ledger.CheckpointAsync(default), new Progress<long>(), default);
        return Assert.Single(audit.State.Configuration!.Routing.Experts.Admitted).GpuLayers;
    }
}
