using Mesh.Contracts.Experts;
using Mesh.Inference.Tokenizer;
using Mesh.Testing;
using Mesh.Workers;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Testing;

namespace Router.Api.Tests.Workers;

public sealed class TokenizerFilesTests : IAsyncLifetime
{
    private static readonly ReplicaId Code = new(ExpertId.Parse("code"));
    private readonly TemporaryFolder _data = new(), _models = new();
    private readonly FakeLogger<TokenizerFiles> _log = new();
    private WorkerHost _worker = null!;

    private string[] Kept => Directory.GetFiles(_data.Path, "*", SearchOption.AllDirectories);

    public async Task InitializeAsync() => _worker = await WorkerHost.StartAsync(null, $"--Mesh:ModelRoots={_models.Path};{Checkout.Root}");

    public async Task DisposeAsync()
    {
        await _worker.DisposeAsync();
        _data.Dispose();
        _models.Dispose();
    }

    [Fact]
    public async Task An_expert_that_is_not_loaded_sends_its_tokenizer_and_a_restart_needs_no_call()
    {
        var card = await InspectAsync(Checkout.Model("code")) with { ModelPath = ModelSource.OnMachine("sam").ModelPath };
        using (var files = Files())
        {
            Assert.Null(files.Find(card));
            await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => files.FetchAsync(Code, card, isProven: false, CancellationToken.None)));
            Assert.Equal(1, _worker.TokenizerPieces);
        }
        _worker.Lost = "It is gone.";
        using var restarted = Files();
        await restarted.FetchAsync(Code, card, isProven: false, CancellationToken.None);
        Assert.Equal([restarted.Find(card)!], Kept);
        using var tokenizer = ModelTokenizer.Load(Kept[0]);
        Assert.Equal(card.PromptFormat, tokenizer.PromptFormat);
    }

    [Fact]
    public async Task A_card_that_claims_anything_else_is_refused_also_when_the_file_is_here()
    {
        var card = await InspectAsync(Checkout.Model("code"));
        var other = new string('0', 64);
        ModelCard[] wrong =
        [
            card with { VocabularySize = card.VocabularySize + 1 }, card with { TokenizerFingerprint = other }, card with { Family = other },
            card with { Family = null }, card with { PromptFormat = other }, card with { ChatTemplate = "{{ messages }}" },
            card with { TokenizerFile = other }, card with { TokenizerFile = "../code" },
        ];
        using var files = Files();
        await RefuseAllAsync();
        Assert.Empty(Kept);
        await files.FetchAsync(Code, card, isProven: true, CancellationToken.None);
        await RefuseAllAsync();

        async Task RefuseAllAsync()
        {
            foreach (var claim in wrong)
            {
                await Assert.ThrowsAsync<InvalidDataException>(() => files.FetchAsync(Code, claim, isProven: true, CancellationToken.None));
                Assert.Null(files.Find(claim));
            }
        }
    }

    [Fact]
    public async Task A_file_that_was_damaged_is_fetched_again()
    {
        var card = await InspectAsync(Checkout.Model("code"));
        using (var files = Files())
            await files.FetchAsync(Code, card, isProven: true, CancellationToken.None);
        await File.AppendAllTextAsync(Kept[0], "x");
        using var restarted = Files();
        Assert.Null(restarted.Find(card));
        await restarted.FetchAsync(Code, card, isProven: true, CancellationToken.None);
        Assert.Equal([restarted.Find(card)!], Kept);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Without_a_data_folder_that_can_be_written_it_is_kept_until_the_router_stops(bool isNamed)
    {
        var card = await InspectAsync(Checkout.Model("code"));
        string? path;
        using (var files = Files(isNamed ? _data.Write("a-file", "") : ""))
        {
            await files.FetchAsync(Code, card, isProven: true, CancellationToken.None);
            Assert.True(File.Exists(path = files.Find(card)));
        }
        Assert.False(File.Exists(path));
    }

    [Fact]
    public async Task A_full_folder_drops_the_files_that_nobody_uses()
    {
        var card = await InspectAsync(Checkout.Model("code"));
        await File.WriteAllBytesAsync(Path.Combine(Directory.CreateDirectory(Path.Combine(_data.Path, "tokenizers")).FullName, $"{new string('0', 64)}.gguf"), new byte[1 << 20]);
        using var files = Files(maxBytes: 1 << 20);
        await files.FetchAsync(Code, card, isProven: true, CancellationToken.None);
        Assert.Equal([files.Find(card)!], Kept);
    }

    [Fact]
    public async Task Where_a_card_names_none_only_a_local_model_will_do()
    {
        var card = await InspectAsync(Checkout.Model("code")) with { TokenizerFile = null };
        using var files = Files();
        await files.FetchAsync(Code, card, isProven: true, CancellationToken.None);
        Assert.Equal(card.ModelPath, files.Find(card));
        Assert.Null(files.Find(card with { ModelPath = ModelSource.OnMachine("sam").ModelPath }));
    }

    /// <summary>It loads, and llama.cpp aborts at the first character that has this byte and no token.</summary>
    [SkippableFact, Trait("Suite", "Full")]
    public async Task A_vocabulary_that_lacks_a_byte_is_refused_once_and_the_router_lives()
    {
        var source = TestData.Family("mistral");
        var bytes = await File.ReadAllBytesAsync(source);
        "<0xZZ>"u8.CopyTo(bytes.AsSpan(bytes.AsSpan().IndexOf("<0xF3>"u8)));
        var model = Path.Combine(_models.Path, "broken.gguf");
        await File.WriteAllBytesAsync(model, bytes);
        var card = await InspectAsync(model);
        using var files = Files();
        for (var attempt = 0; attempt < 2; attempt++)
        {
            var fault = await Assert.ThrowsAsync<InvalidDataException>(() => files.FetchAsync(Code, card, isProven: false, CancellationToken.None));
            Assert.StartsWith("It fails to load or to tokenize text.", fault.Message);
        }
        Assert.Contains("exit code", Assert.Single(_log.Collector.GetSnapshot()).Message);
        Assert.Empty(Kept);
    }

    private TokenizerFiles Files(string? data = null, long maxBytes = long.MaxValue) =>
        new(LocalSidecar.ActorsOver(new LocalSidecar(_worker)),
            new ConfigurationBuilder().AddInMemoryCollection([new("Mesh:Data", data ?? _data.Path)]).Build(), TimeProvider.System, _log, maxBytes);

    private async Task<ModelCard> InspectAsync(string model)
    {
        ExpertStatus? status = null;
        var spec = WorkerHost.Spec("code") with { ModelPath = model };
        await Signals.UntilAsync(
            async () => (status = await _worker.HandlerOf(spec.Id).InspectAsync(spec)).State == ExpertState.Unloaded, "it is inspected",
            seen: () => $"{status?.Reason}");
        return status!.Model!;
    }
}
