using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Images;
using Mesh.Contracts.Steps;
using Mesh.Testing.Models;

namespace Router.Api.Tests.Protocols.Reading;

/// <summary>A conversation never dies of its own history.</summary>
public sealed class HistoryTests
{
    private const string Chat = "/v1/chat/completions";

    [SkippableFact]
    public Task A_damaged_history_is_answered_where_roles_must_alternate() => PlayAsync(["gemma3"], seeds: 25);

    [SkippableFact, Trait("Suite", "Full")]
    public Task A_damaged_history_is_answered_in_every_template() => PlayAsync(SharedTemplates.Names(), seeds: 60);

    [SkippableFact]
    public async Task The_model_reads_all_that_is_whole_and_a_note_for_each_picture_that_is_not()
    {
        using var model = new TemplateModel(SharedTemplates.Read("gemma3"));
        await using var router = await StartAsync(model);
        object[] pictures = [Image("PHN2Zy8+"), Image(DamagedHistory.Pixel), new { type = "text", text = "and" }, Image(DamagedHistory.Pixel[..60])];
        object[] messages = [new { role = "user", content = pictures }, new { role = "user", content = "Go on." }];
        await router.AskAsync(Chat, new { messages });
        var prompt = router.Loop.Requests[^1].Prompt.ToArray();
        Assert.Matches(@"\[An image is left out here\..*SVG.*\]\s+and\s+\[An image .*cut off\.\]\s+Go on\.", model.Tokenizer.DecodeWhole(prompt));
        Assert.Equal(Decoder.Cells, prompt.Where(ImageCells.IsCell));

        using var refused = await router.PostAsync(Chat, JsonSerializer.Serialize(new { messages = messages[..1] }));
        Assert.Contains("invalid_image", await refused.Content.ReadAsStringAsync());

        var text = new { prompt_string = "<__media__> is", multimodal_data = new[] { DamagedHistory.Pixel[..60] } };
        using var plain = await router.PostAsync("/completion", JsonSerializer.Serialize(new { prompt = text }));
        Assert.Contains("Broken.", await plain.Content.ReadAsStringAsync());

        static object Image(string url) => new { type = "image_url", image_url = new { url } };
    }

    [Theory]
    [InlineData(@"""a\ud83d b\ude00 \ud83d\ud83d\ude00 \\ud83d""", "a\ufffd b\ufffd \ufffd😀 \\ud83d")]
    [InlineData("""{"rows": [1, 2]}""", """{"rows": [1, 2]}""")]
    [InlineData("""["a", {"type": "text", "text": "b"}, {"type": "link", "to": "c"}]""", """ab{"type": "link", "to": "c"}""")]
    [InlineData("""{"images": ["abcd"]}""", "[A part is left out here: it cannot be read.]")]
    public async Task A_result_keeps_what_can_be_read(string content, string read)
    {
        await using var router = await RouterHost.SharedAsync();
        using var response = await router.PostAsync(Chat, $$"""{"messages":[{"role":"user","content":"Hi"},{"role":"tool","content":{{content}} }]}""");
        response.EnsureSuccessStatusCode();
        Assert.Contains($">\n{read}\n<", ScriptedWorkers.Tokenizer.DecodeWhole(router.Loop.Requests[^1].Prompt.Span));
    }

    /// <param name="steps">Each is a call's argument and its result, or "user".</param>
    [Theory]
    [InlineData("a1", true), InlineData("a1 a1", false), InlineData("a1 a2", true), InlineData("a1 b1", true), InlineData("a1 b2 a1", false)]
    [InlineData("a1 a1 user", true), InlineData("a1 user a1", true)]
    public async Task A_model_that_knows_no_tools_answers_in_text_once_a_call_has_brought_the_same_result_twice(string steps, bool mayCall)
    {
        await using var router = await RouterHost.SharedAsync();
        var messages = $"user {steps}".Split(' ').SelectMany(IEnumerable<object> (step) => step == "user" ? [new { role = "user", content = "Hi" }] :
        [
            new { role = "assistant", tool_calls = new[] { new { function = new { name = "f", arguments = new { x = step[..1] } } } } },
            new { role = "tool", content = step[1..] },
        ]);
        foreach (var (answer, isAllowed) in new[] { ("<tool_call>", mayCall), ("Well. <tool_call>", mayCall), ("It is 1 <b>now</b>.", true) })
        {
            await router.AskAsync(Chat, new { messages, tools = new[] { new { type = "function", function = new { name = "f" } } } });
            var constraint = router.Loop.Requests[^1].Constraint!;
            Assert.Equal(isAllowed, ScriptedWorkers.Tokenizer.Encode(answer).All(token =>
            {
                var allows = constraint.Allows(token);
                constraint.Accept(token);
                return allows;
            }));
        }
    }

    private static async Task PlayAsync(IEnumerable<string> templates, int seeds)
    {
        var (faults, seed) = (new List<string>(), 0);
        foreach (var template in templates)
        {
            // gpt-oss refuses a text with these. They are control tokens in its vocabulary, so its template never sees them in one.
            using var model = new TemplateModel(SharedTemplates.Read(template), "<|channel|>", "<|message|>");
            await using var router = await StartAsync(model);
            foreach (var path in DamagedHistory.Paths.SelectMany(path => Enumerable.Repeat(path, seeds)))
            {
                using var body = new ByteArrayContent(new DamagedHistory(path, new(++seed)).Write());
                body.Headers.ContentType = new("application/json");
                using var response = await router.Client.PostAsync(path, body);
                if (!response.IsSuccessStatusCode)
                    faults.Add($"{template}, {path}, seed {seed}: {await response.Content.ReadAsStringAsync()}");
                else if (!model.Tokenizer.DecodeWhole(router.Loop.Requests[^1].Prompt.Span).Contains(DamagedHistory.Question))
                    faults.Add($"{template}, {path}, seed {seed}: the prompt lacks the question");
            }
        }
        Assert.True(faults.Count == 0, string.Join('\n', faults));
    }

    private static Task<RouterHost> StartAsync(TemplateModel model)
    {
        var workers = new ScriptedWorkers();
        var card = model.Experts["alpha"].Card with { Projector = new("ab12", "gemma3", 5), ContextLength = 32_768 };
        workers.Add(new(ExpertId.Parse("alpha"), card, new Decoder()));
        return RouterHost.StartAsync(workers);
    }

    /// <summary>Takes only the whole picture.</summary>
    private sealed class Decoder : IExpertChannel
    {
        public static readonly int[] Cells = ImageCells.Of("pixel", 2, 2);

        public ExpertId Expert => ExpertId.Parse("alpha");

        public ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
        {
            var isWhole = request.Image!.Hash == new ImageFile(Convert.FromBase64String(DamagedHistory.Pixel)).Hash;
            (reply.Status, reply.ImageTokens, reply.ImageFault) = (isWhole ? StepStatus.ImageReady : StepStatus.ImageInvalid, Cells, "Broken.");
            return default;
        }

        public void Release(SessionId session)
        {
        }
    }
}
