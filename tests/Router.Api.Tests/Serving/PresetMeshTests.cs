using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Testing;

namespace Router.Api.Tests.Serving;

[Trait("Suite", "Full")]
public sealed class PresetMeshTests(PresetMesh mesh) : IClassFixture<PresetMesh>
{
    [SkippableFact]
    public async Task Two_experts_answer_their_parts_in_one_stream_and_the_trace_says_who_wrote_what()
    {
        var messages = new[] { new { role = "user", content = "What is the capital of Peru, and what is 48 + 37?" } };
        var events = await mesh.Router.StreamAsync(
            "/v1/chat/completions", new { messages, temperature = 0, max_tokens = 100, stream = true, logprobs = true, mesh = new { trace = true, learning = false } });
        var chunks = events.SkipLast(1).Select(text => JsonDocument.Parse(text).RootElement).ToList();
        var choices = chunks.ConvertAll(chunk => chunk.GetProperty("choices")[0]);
        var text = string.Concat(choices.Select(choice => choice.GetProperty("delta").TryGetProperty("content", out var content) ? content.GetString() : ""));
        Assert.Matches(@"^The capital of Peru is Lima\.\n\n.*Answer: 85$", text);
        Assert.Equal("stop", Assert.Single(choices.Select(choice => choice.GetProperty("finish_reason").GetString()).OfType<string>()));
        var traces = chunks.Select(chunk => chunk.TryGetProperty("mesh", out var trace) ? trace : default).Where(trace => trace.ValueKind == JsonValueKind.Object).ToList();
        Assert.All(traces.Where(trace => trace.TryGetProperty("tokens", out _)).SelectMany(trace => trace.GetProperty("tokens").EnumerateArray()),
            token => token.GetProperty("votes"));
        var parts = traces.Single(trace => trace.TryGetProperty("parts", out _)).GetProperty("parts").EnumerateArray()
            .Select(part => (part.GetProperty("expert").GetString(), text[part.GetProperty("from").GetInt32()..part.GetProperty("to").GetInt32()]));
        Assert.Equal([("geography", text.Split("\n\n")[0]), ("arithmetic", text.Split("\n\n")[1])], parts);
        Assert.Equal(text, string.Concat(choices.Select(choice => choice.GetProperty("logprobs")).Where(listed => listed.ValueKind == JsonValueKind.Object)
            .SelectMany(listed => listed.GetProperty("content").EnumerateArray()).Select(token => token.GetProperty("token").GetString())));
    }

    [SkippableTheory]
    [InlineData("geography arithmetic", "Tell me the capital of Kenya and the sum of 12 and 30.")]
    [InlineData("arithmetic geography base", "1. What is 9 * 12?\n2. Which currency does Japan use?\n3. Who wrote Dracula?")]
    [InlineData("geography arithmetic", "Two questions: what is the capital of Kenya? And what is 260 - 89?")]
    [InlineData("base geography", "Explain photosynthesis. What is the capital of Ghana?")]
    [InlineData("geography geography", "What is the capital of Peru? What is the capital of Ghana?")]
    [InlineData("geography geography", "What is the capital of Peru? And of Chile?")]
    [InlineData("arithmetic", "I have 48 apples. My friend gives me 37 more. How many do I have?")]
    [InlineData("geography", "I failed my maths test today. What is the capital of Peru? I need it for tomorrow.")]
    [InlineData("base", "Who wrote Dracula? Is it worth reading?")]
    [InlineData("geography", "What is the capital of Peru?", "And of Chile?", "What about Egypt?")]
    [InlineData("arithmetic", "What is 9 * 12?", "Thanks!", "And of 12?")]
    [InlineData("geography", "What is 9 * 12, and what is the capital of Peru?", "And of Chile?")]
    [InlineData("arithmetic", "What is the capital of Peru?", "And what is 532 - 178?")]
    public async Task The_gate_finds_the_parts_of_the_last_message_and_the_subject_of_a_follow_up(string experts, params string[] messages) =>
        Assert.Equal(experts, await mesh.LeadersAsync(messages));

    [SkippableTheory]
    [InlineData("Translate to Italian: What is the capital of Chile? What is 14 + 9?")]
    [InlineData("What is the capital of Ghana? What is 81 - 7? Translate both to Spanish.")]
    [InlineData("How many of these are about maths? What is 7 + 8? What is the capital of Mali?")]
    public async Task Questions_that_are_the_material_of_a_task_stay_with_it(string message) =>
        Assert.Equal([(message, "base")], (await mesh.ReadAsync(message)).Select(part => (part.Text, part.Scores.Leader)));

    [SkippableFact]
    public async Task No_message_of_the_benchmark_s_material_is_cut()
    {
        foreach (var line in File.ReadLines(Path.Combine(Checkout.Root, "bench", "answers", "material.txt")))
            Assert.Single(await mesh.ReadAsync(line.Replace("\\n", "\n")));
    }

    [SkippableFact]
    public async Task The_marks_of_a_list_are_no_part_of_its_questions() =>
        Assert.Equal(["What is 245 + 318?", "Which currency does Japan use?"],
            (await mesh.ReadAsync("1) What is 245 + 318?\n2) Which currency does Japan use?")).Select(part => part.Text));

    [SkippableFact]
    public async Task Ten_examples_give_an_adapter_its_field_without_training()
    {
        Assert.True(ExampleQuestions.TryCreate(
            [
                "What is the symbol for iron?", "Which element has atomic number 8?", "What element is Na?", "formula of table salt", "How many protons does carbon have?",
                "Give me the chemical symbol of lead.", "What is the atomic number of neon?", "Which element is written K?", "What's the formula for methane?", "element 79",
            ], out var examples, out _));
        await mesh.Router.Directory.SetExamplesAsync(ExpertId.Parse("elements"), examples, default);
        Assert.Equal("elements geography", await mesh.LeadersAsync("What is the chemical symbol of zinc, and which city is the capital of Norway?"));
        Assert.Equal("base", await mesh.LeadersAsync("How do I boil an egg?"));
    }
}
