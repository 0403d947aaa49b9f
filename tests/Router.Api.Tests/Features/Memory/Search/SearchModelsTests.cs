using Mesh.Contracts.Experts;
using Mesh.Features.Encoders;
using Mesh.Features.Memory.Search;
using Mesh.Inference.Experts;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Router.Api.Tests.Features.Audits;

namespace Router.Api.Tests.Features.Memory.Search;

public sealed class SearchModelsTests
{
    private static readonly (string Question, string Again, string Other)[] Cases =
    [
        (MemoryCalls.Question, "Which port does billing use?", "What port does the payroll service listen to?"),
        ("Who leads the choir?", "Good morning! Who directs the choir? Thanks.", "Who led the choir?"),
        ("Wo wohnt Anna?", "Wo lebt Anna?", "Wo wohnte Anna?"),
        ("¿Cuánto cuesta la lámpara?", "¿Cuál es el precio de la lámpara?", "¿Cuánto cuesta la mesa?"),
        ("Кто руководит отделом продаж?", "Кто начальник отдела продаж?", "Кто руководил отделом продаж?"),
        ("从北京到上海要多久？", "从北京到上海需要多长时间？", "从上海到北京要多久？"),
        ("When does the library close?", "Когда закрывается библиотека?", "When does the library open?"),
    ];

    [Theory]
    [InlineData("gemma-embedding own", EmbeddingPrompts.Gemma), InlineData(" embeddinggemma:300m", EmbeddingPrompts.Gemma)]
    [InlineData("bert Multilingual E5 Small", "query: "), InlineData("nomic-bert nomic-embed-text-v1.5", "clustering: "), InlineData("bert bge-m3-e5", "")]
    public void A_model_gets_the_prompt_of_its_family(string names, string prompt) => Assert.Equal(prompt, EmbeddingPrompts.Of(names));

    [SkippableFact, Trait("Suite", "Full")]
    public async Task The_first_correction_suggests_a_model_and_one_that_arrives_finds_rewordings_in_any_language()
    {
        await using var model = await LlamaExpert.LoadAsync(new() { Id = ExpertId.Parse("minilm"), ModelPath = Checkout.Model(MiniLm()), Threads = 1 }, new(), NullLogger.Instance);
        await using var router = await RouterHost.StartAsync();
        var ids = new List<string>();
        foreach (var (question, _, _) in Cases)
        {
            var added = await router.Client.CallAsync(MemoryCalls.Memories, new { question, correction = MemoryCalls.Correction });
            Assert.Equal(ids.Count == 0 ? EmbedderSuggestion.Model : null, (string?)added.Json["suggested_embedder"]);
            ids.Add(added.Id);
        }
        router.Experts.Put(model);
        await router.ApplyAsync();
        // The last shares no letters with its memory, so it needs the vectors from the background.
        await Signals.UntilAsync(async () => (await router.Client.ChatAsync(Cases[^1].Again)).Used == ids[^1]);
        foreach (var ((_, again, other), id) in Cases.Zip(ids))
            Assert.Equal((again, id, null), (again, (await router.Client.ChatAsync(again)).Used, (await router.Client.ChatAsync(other)).Used));
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task A_memory_that_is_nearer_than_the_one_that_passed_is_given_too_unless_its_subject_is_another()
    {
        await using var model = await LlamaExpert.LoadAsync(new() { Id = ExpertId.Parse("minilm"), ModelPath = Checkout.Model(MiniLm()), Threads = 1 }, new(), NullLogger.Instance);
        await using var router = await RouterHost.StartAsync();
        router.Experts.Put(model);
        await router.ApplyAsync();
        var owner = await router.Client.RememberAsync("Maria Lopez owns the payroll service.", "Who owns the payroll service?");
        var database = await router.Client.RememberAsync("The payroll service uses PostgreSQL.", "Which database does the payroll service use?");
        var other = await router.Client.RememberAsync("Tom is responsible for the billing service.", "Who is responsible for the billing service?");
        string? used = null;
        await Signals.UntilAsync(async () => (used = (await router.Client.ChatAsync("Who is responsible for the payroll service?")).Used) is not null);
        Assert.Equal($"{owner},{database}", used);

        await router.Client.ForgetAsync($"/{owner}");
        Assert.DoesNotContain(other, (await router.Client.ChatAsync("Who is responsible for the payroll service?")).Used ?? "");
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task Only_a_trusted_machine_reads_questions_for_the_search()
    {
        var model = MiniLm();
        await using var mesh = await ReplicatedMesh.StartAsync();
        await mesh.JoinAsync("abe", model: model);
        Assert.Empty(mesh.Services.GetRequiredService<SearchModels>().List());
    }

    private static string MiniLm() => Path.ChangeExtension(TestData.Need("models/minilm-multilingual.gguf"), null);
}
