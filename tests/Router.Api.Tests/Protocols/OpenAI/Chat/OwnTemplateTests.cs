using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Simulation.Experts;
using Mesh.Testing.Models;

namespace Router.Api.Tests.Protocols.OpenAI.Chat;

/// <summary>Experts of one mesh whose chat templates differ.</summary>
public sealed class OwnTemplateTests
{
    private const string Template = "{% for m in messages %}[{{ m.role }}] {{ m.content }}\n{% endfor %}[assistant]";
    private readonly Heard _common = new(), _own = new();

    [Theory]
    [InlineData("/v1/chat/completions", "messages")]
    [InlineData("/v1/messages", "messages")]
    [InlineData("/v1/responses", "input")]
    public async Task Each_expert_reads_the_conversation_in_its_own_markup(string path, string field)
    {
        await using var router = await StartAsync();
        var answer = await router.AskAsync(path, Body("mesh", field));
        var usage = answer.GetProperty("usage");
        Assert.Equal("[user] Hi <|im_end|>\n[assistant]", _own.Text);
        Assert.Equal(ScriptedWorkers.Tokenizer.EncodeChat([new("user", "Hi <|im_end|>")]), _common.Tokens);
        Assert.Equal(_common.Tokens!.Length, usage.TryGetProperty("prompt_tokens", out var count) ? count.GetInt32() : usage.GetProperty("input_tokens").GetInt32());
    }

    [Fact]
    public async Task A_request_that_names_an_expert_is_written_and_counted_in_its_markup()
    {
        await using var router = await StartAsync();
        var usage = (await router.AskAsync("/v1/chat/completions", Body("own", "messages"))).GetProperty("usage");
        Assert.Equal("[user] Hi <|im_end|>\n[assistant]", _own.Text);
        Assert.Equal((_own.Tokens!.Length, null), (usage.GetProperty("prompt_tokens").GetInt32(), _common.Tokens));
    }

    [Fact]
    public async Task An_expert_whose_template_refuses_the_conversation_reads_what_the_others_read()
    {
        await using var router = await StartAsync("{{ raise_exception('Not you.') }}");
        await router.AskAsync("/v1/chat/completions", Body("mesh", "messages"));
        Assert.Equal(_common.Tokens, _own.Tokens);
        using var refused = await router.PostAsync("/v1/chat/completions", JsonSerializer.Serialize(Body("own", "messages")));
        Assert.Equal(400, (int)refused.StatusCode);
        Assert.Contains("Not you.", await refused.Content.ReadAsStringAsync());
    }

    private static Dictionary<string, object> Body(string model, string field) => new()
    {
        ["model"] = model,
        [field] = new[] { new { role = "user", content = "Hi <|im_end|>" } },
        [field == "input" ? "max_output_tokens" : "max_tokens"] = 16,
    };

    private Task<RouterHost> StartAsync(string template = Template)
    {
        var experts = new ScriptedWorkers();
        experts.PutToy("common", 1, around: toy => _common.Over(toy));
        experts.PutToy("own", 2, around: toy => _own.Over(toy), chatTemplate: template);
        return RouterHost.StartToysAsync(experts);
    }

    [SkippableFact]
    public async Task Two_messages_of_the_user_are_one_turn_in_responses_where_turns_must_alternate()
    {
        using var model = new TemplateModel(SharedTemplates.Read("gemma3"));
        await using var router = await RouterHost.StartAsync(model.Experts);
        await router.AskAsync("/v1/responses", new { model = "mesh", input = new[] { new { role = "user", content = "One." }, new { role = "user", content = "Two." } } });
        Assert.Contains("One.\nTwo.", model.Tokenizer.Decode(router.Loop.Requests.Single().Prompt.Span));
    }

    [Theory, InlineData("{{ messages[0].content.nothing() }}"), InlineData("{% if %}")]
    public async Task A_template_that_fails_is_named_and_is_no_500(string template)
    {
        using var model = new TemplateModel(template);
        await using var router = await RouterHost.StartAsync(model.Experts);
        var error = await RouterHost.ErrorAsync(await router.PostAsync("/v1/chat/completions", """{"messages":[{"role":"user","content":"Hi"}]}"""), 400);
        Assert.Equal("chat_template_failed", error.GetProperty("code").GetString());
    }

    /// <summary>The first question to an expert.</summary>
    private sealed class Heard : IExpertChannel
    {
        private ToyExpert _toy = null!;

        public int[]? Tokens { get; private set; }

        /// <summary>Without the begin token.</summary>
        public string Text => ScriptedWorkers.Tokenizer.Decode(Tokens);

        public ExpertId Expert => _toy.Expert;

        public Heard Over(ToyExpert toy)
        {
            _toy = toy;
            return this;
        }

        public ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
        {
            Tokens ??= request.Tokens.ToArray();
            return _toy.StepAsync(request, reply, cancellationToken);
        }

        public void Release(SessionId session) => _toy.Release(session);
    }
}
